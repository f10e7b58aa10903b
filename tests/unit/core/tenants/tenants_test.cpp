// What a tenant's record does to connected clients: grants that change, the top of the subtree, limits and quotas.
#include "tests/unit/core/feeds/scene.hpp"
#include "tests/unit/core/tenants/teams.hpp"
#include "wire/inherited_acl.hpp"
#include "wire/place_request.hpp"
#include "znode/quota.hpp"

namespace zabd::core::test::tenants {
namespace {

using feeds::Lines;
using SubtreeAction = wire::SubtreeRequest::Action;

constexpr std::string_view kShopWithoutOthers = "subtree=/teams/shop\nmanage=x509:CN=owner\n";
const wire::AclList kReadOnly{{wire::kRead, {"world", "anyone"}}};

std::string shop_with(std::string_view lines) { return std::string(kShop).append(lines); }

Asked acl_setting(std::string_view path, const wire::AclList& acl) {
    return asked(OpCode::kSetAcl, wire::SetAclRequest{path, acl});
}

wire::AclList acl_at(Teams& teams, std::string_view path) {
    return teams.reply(teams.super, asked(OpCode::kGetAcl, wire::PathRequest{path})).as<wire::AclReply>().acl;
}

feeds::Heard heard_by(Teams& teams, const Server::Session& session) {
    feeds::Heard heard;
    while (teams.server.pending(session) != 0) {
        const auto frame = teams.server.next(session);
        wire::Decoder in(frame.body);
        wire::decode(in, heard.last);
        feeds::add_changes(in.rest(), heard.lines);
    }
    return heard;
}

void follow_from(Teams& teams, const Server::Session& session, std::string_view root, Zxid after) {
    teams.must(session, subtree_request(root, {SubtreeAction::kFollow, 1, {}, {.zxid = after}}));
}

// --- grants that change ---

TEST_CASE("a changed grant applies to open connections and to their watches", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    teams.must(teams.reader,
               asked(OpCode::kAddWatch, wire::AddWatchRequest{"/", wire::AddWatchMode::kPersistentRecursive}));
    teams.must(teams.writer, reading("/teams/shop", true));
    teams.must(teams.owner, creation("/teams/shop/a"));
    CHECK(teams.events(teams.reader) == Lines{"/teams/shop/a"});

    teams.change_shop(kShopWithoutOthers);
    teams.must(teams.owner, setting("/teams/shop", "secret"));
    CHECK(teams.events(teams.reader).empty());
    CHECK(teams.events(teams.writer).empty());
    CHECK(teams.error(teams.writer, reading("/teams/shop")) == ErrorCode::kNoAuth);

    teams.change_shop(kShop);
    teams.must(teams.writer, deletion("/teams/shop/a"));
    CHECK(teams.events(teams.reader) == Lines{"/teams/shop/a"});
}

TEST_CASE("an event that waits is not shown by a later grant, nor by its tenant's removal", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    for (const auto& session : {teams.reader, teams.neighbour})
        teams.must(session,
                   asked(OpCode::kAddWatch, wire::AddWatchRequest{"/", wire::AddWatchMode::kPersistentRecursive}));
    const auto record = znode::record_path("shop");
    const auto change = GENERATE_COPY(multi_of({setting(record, kShop), deletion(record)}),
                                      setting(record, std::string(kShop) + "\nread=x509:CN=neighbour"));
    teams.server.set_disk_syncs(false);  // so that both are applied before any event is sent
    teams.send(teams.super, creation("/teams/shop/secret"));
    teams.send(teams.super, change);
    teams.server.set_disk_syncs(true);
    teams.server.advance(Millis(1));
    CHECK(teams.server.next(teams.super).header.error == ErrorCode::kOk);
    CHECK(teams.server.next(teams.super).header.error == ErrorCode::kOk);
    CHECK(teams.error(teams.neighbour, reading("/teams/shop/missing")) == ErrorCode::kNoNode);
    const auto secret = wire::encoded(
        wire::WatcherEvent{wire::EventType::kNodeCreated, wire::kStateSyncConnected, "/teams/shop/secret"});
    const auto& sent = teams.server.transcript();
    CHECK(sent.find(secret) == sent.rfind(secret));
    CHECK(std::ranges::count(teams.events(teams.reader), "/teams/shop/secret") == 1);
}

TEST_CASE("a write that follows a change of its grant in the log is judged by the new one", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    teams.server.set_disk_syncs(false);
    teams.send(teams.super, setting(znode::record_path("shop"), kShopWithoutOthers));
    teams.send(teams.writer, creation("/teams/shop/late"));
    teams.server.set_disk_syncs(true);
    teams.server.advance(Millis(1));
    CHECK(teams.server.next(teams.writer).header.error == ErrorCode::kNoAuth);
}

TEST_CASE("a contender whose grant is revoked stops waiting", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    for (const auto& session : {teams.owner, teams.writer})
        teams.must(session, creation("/teams/shop/lock-", "", CreateMode::kEphemeralSequential));
    const Asked wait{OpCode::kGetChildren2,
                     wire::encoded(wire::ReadRequest{"/teams/shop"}) +
                         wire::encoded(wire::PlaceRequest{"lock-0000000001", true}).append(wire::kPlaceMark)};
    REQUIRE(wire::reply_waits(teams.reply(teams.writer, wait).body));
    teams.change_shop(kShopWithoutOthers);
    CHECK(teams.server.next(teams.writer).as<wire::WatcherEvent>().type == wire::kPlaceChanged);
    CHECK(teams.error(teams.writer, wait) == ErrorCode::kNoAuth);
}

TEST_CASE("when a grant changes, a feed inside ends or goes on, and one above reads again", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    follow_from(teams, teams.owner, "/teams/shop", teams.now());
    follow_from(teams, teams.writer, "/teams/shop", teams.now());
    follow_from(teams, teams.reader, "/teams", teams.now());
    follow_from(teams, teams.anonymous, "/elsewhere", teams.now());
    teams.change_shop(kShopWithoutOthers);
    teams.must(teams.super, creation("/teams/shop/a", "1"));
    CHECK(heard_by(teams, teams.owner).lines == Lines{"+/a=1"});
    CHECK(heard_by(teams, teams.writer).last.status == wire::BatchStatus::kNoAuth);
    CHECK(heard_by(teams, teams.reader).lines == Lines{"?"});
    CHECK(heard_by(teams, teams.anonymous).lines.empty());
}

TEST_CASE("Z-96: the past of a removed tenant is in no feed and no replay of watches", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    const auto before = teams.now();
    teams.must(teams.owner, creation("/teams/shop/secret", "secret"));
    teams.must(teams.owner, deletion("/teams/shop/secret"));
    teams.remove_shop();
    if (GENERATE(false, true))
        teams.must(teams.super, creation(znode::record_path("next"), "subtree=/teams/shop\nmanage=x509:CN=neighbour"));
    const auto transcript_before = teams.server.transcript().size();
    follow_from(teams, teams.neighbour, "/teams/shop", before);
    CHECK(heard_by(teams, teams.neighbour).lines == Lines{"?"});
    teams.must(teams.neighbour, asked(OpCode::kSetWatches2, wire::SetWatches2Request{before, {}, {}, {}, {}, {"/"}}));
    CHECK_FALSE(teams.server.transcript().substr(transcript_before).contains("secret"));
}

// --- the top of the subtree ---

TEST_CASE("a tenant's writers create its top and the nodes above, below a closed root", "[core][tenants]") {
    Teams teams;
    const wire::AclList closed{{wire::kAllPermissions, {"ip", "10.0.0.1"}}};
    teams.must(teams.super, acl_setting("/", closed));
    for (const auto& session : {teams.reader, teams.neighbour})
        CHECK(teams.error(session, creation("/teams")) == ErrorCode::kNoAuth);
    for (const auto mode : {CreateMode::kEphemeral, CreateMode::kPersistentSequential})
        CHECK(teams.error(teams.writer, creation("/teams", "", mode)) == ErrorCode::kNoAuth);
    CHECK(teams.error(teams.writer, creation("/other")) == ErrorCode::kNoAuth);

    teams.must(teams.writer, creation("/teams"));
    CHECK(acl_at(teams, "/teams") == closed);
    CHECK(teams.error(teams.writer, creation("/teams")) == ErrorCode::kNodeExists);
    teams.must(teams.writer, asked(OpCode::kExists, wire::ReadRequest{"/teams"}));
    CHECK(teams.error(teams.neighbour, asked(OpCode::kExists, wire::ReadRequest{"/teams"})) == ErrorCode::kNoAuth);
    teams.must(teams.writer, creation("/teams/shop", "", {}, wire::parent_acl()));
    CHECK(acl_at(teams, "/teams/shop") == znode::open_list());
    CHECK(teams.error(teams.writer, creation("/teams/other")) == ErrorCode::kNoAuth);
}

TEST_CASE("a neighbour cannot take the place of a tenant's missing top", "[core][tenants]") {
    Teams teams;
    teams.must(teams.super, creation(znode::record_path("numbered"), "subtree=/n0000000000"));
    CHECK(teams.error(teams.neighbour, creation("/n", "", CreateMode::kPersistentSequential)) == ErrorCode::kNoAuth);
    CHECK(teams.error(teams.neighbour, creation("/teams", "", CreateMode::kEphemeral)) != ErrorCode::kOk);
    teams.must(teams.neighbour, creation("/teams"));
    CHECK(teams.error(teams.neighbour, creation("/teams/shop")) == ErrorCode::kNoAuth);
    teams.must(teams.neighbour, creation("/teams/shop", "", CreateMode::kPersistentSequential));
    teams.must(teams.neighbour, acl_setting("/teams", kReadOnly));
    teams.must(teams.owner, creation("/teams/shop"));
}

TEST_CASE("ACLs hold inside a tenant too, and a node that names none gets its parent's", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    const wire::Acl owners{wire::kAllPermissions, {"x509", "CN=owner"}};
    teams.must(teams.owner, creation("/teams/shop/own", "", {}, {{wire::kAllPermissions, {"auth", ""}}}));
    teams.must(teams.owner, creation("/teams/shop/own/child", "", {}, wire::parent_acl()));
    CHECK(acl_at(teams, "/teams/shop/own/child") == wire::AclList{owners});
    CHECK(teams.error(teams.writer, reading("/teams/shop/own/child")) == ErrorCode::kNoAuth);
}

// --- records ---

TEST_CASE("only operators change records, and only such that are valid beside the others", "[core][tenants]") {
    Teams teams;
    const auto shop = znode::record_path("shop"), fresh = znode::record_path("fresh");
    for (const auto& request : {setting(shop, kShopWithoutOthers), deletion(shop), creation(fresh, "subtree=/fresh"),
                                acl_setting(shop, kReadOnly), acl_setting(znode::kTenantsPath, kReadOnly)})
        CHECK(teams.error(teams.owner, request) == ErrorCode::kNoAuth);
    teams.must(teams.owner, reading(shop));
    CHECK(teams.error(teams.writer, reading(shop)) == ErrorCode::kNoAuth);

    for (const auto& request :
         {creation(fresh, "subtree=/teams"), creation(fresh, "subtree=/teams/shop"), creation(fresh, "subtree=/mail/a"),
          creation(fresh, "subtree=/fresh\nread=bob"), creation(fresh, "subtree=/fresh", CreateMode::kEphemeral),
          creation(shop + "/child"), setting(shop, "subtree=/moved"), setting(shop, ""), deletion(znode::kTenantsPath),
          asked(OpCode::kRemoveRecursive, wire::RemoveRecursiveRequest{znode::kTenantsPath, 9}),
          multi_of({creation(fresh, "subtree=/a"), creation(fresh + "2", "subtree=/a/b")})})
        CHECK(teams.error(teams.super, request) == ErrorCode::kBadArguments);
    CHECK(teams.server.core().inspect().tenants().size() == 2);

    auto restarted = Server::recovered_from(teams.server);
    CHECK(restarted.create(restarted.connect(), "/mail") == ErrorCode::kNoAuth);
}

TEST_CASE("without tenants, only an operator creates their node, and nothing else changes", "[core][tenants]") {
    Teams teams(default_options(), "");
    CHECK(teams.error(teams.anonymous, creation(znode::kTenantsPath)) == ErrorCode::kNoAuth);
    teams.must(teams.anonymous, creation("/app"));
    teams.must(teams.anonymous, creation("/zookeeper/quota/app"));
    teams.must(teams.anonymous, creation(znode::limits_path("/app"), "count=-1,bytes=-1=;countHardLimit=1"));
    teams.must(teams.anonymous, creation("/app/beyond"));
}

TEST_CASE("a new ensemble is closed before its first session, and a used one is left alone", "[core][tenants]") {
    auto options = default_options();
    options.first_tenants = {"owner", "mail"};
    Teams teams(options, "");
    for (const auto* path : {"/other", "/mail", "/zookeeper/x", "/zookeeper/quota/owner"})
        CHECK(teams.error(teams.owner, creation(path)) == ErrorCode::kNoAuth);
    teams.must(teams.owner, creation("/owner"));
    CHECK(teams.error(teams.neighbour, reading("/owner")) == ErrorCode::kNoAuth);

    teams.must(teams.super, deletion(znode::record_path("mail")));
    const auto restarted = Server::recovered_from(teams.server);
    CHECK(restarted.core().inspect().tenants().size() == 1);
}

TEST_CASE("a refusal is logged with the rule that decides", "[core][tenants]") {
    Teams teams;
    teams.create_top();
    teams.must(teams.owner, creation("/teams/shop/fixed", "", {}, kReadOnly));
    using Case = std::tuple<Server::Session Teams::*, Asked, std::string>;
    const auto [caller, request, text] = GENERATE(values<Case>({
        {&Teams::neighbour, reading("/teams/shop/x"),
         "CN=neighbour: the tenant shop gives it no read grant. Refused: read /teams/shop/x"},
        {&Teams::reader, multi_of({deletion("/teams/shop/fixed")}),
         "CN=reader: the tenant shop gives it no write grant. Refused: delete"},
        {&Teams::owner, setting("/teams/shop/fixed", ""),
         "CN=owner: the ACL of the node does not give it the permission write"},
        {&Teams::owner, creation("/teams/shop/fixed/a"),
         "CN=owner: the ACL of the parent does not give it the permission create"},
        {&Teams::owner, creation("/zookeeper/quota/teams"), "CN=owner: only operators change quotas"},
    }));
    CHECK(teams.error(teams.*caller, request) == ErrorCode::kNoAuth);
    CHECK(teams.server.count(Event::Kind::kAccessRefused, "no access for client ip:127.0.0.1 x509:" + text) == 1);
}

// --- limits and quotas ---

TEST_CASE("Z-97: neither a multi nor a pipeline of writes passes a hard quota", "[core][tenants]") {
    const bool of_record = GENERATE(true, false);
    Teams teams(default_options(), of_record ? shop_with("quota-nodes=3\nquota-bytes=10") : shop_with(""));
    teams.create_top();
    if (!of_record) {
        for (const auto* path : {"/zookeeper/quota/teams", "/zookeeper/quota/teams/shop"})
            teams.must(teams.super, creation(path));
        teams.must(teams.super,
                   creation(znode::limits_path("/teams/shop"), "count=-1,bytes=-1=;byteHardLimit=10;countHardLimit=3"));
        CHECK(teams.error(teams.owner, setting(znode::limits_path("/teams/shop"), "")) == ErrorCode::kNoAuth);
        teams.must(teams.reader, reading(znode::limits_path("/teams/shop")));
    }
    CHECK(teams.error(teams.owner, multi_of({creation("/teams/shop/a"), creation("/teams/shop/b"),
                                             creation("/teams/shop/c")})) == ErrorCode::kQuotaExceeded);

    teams.server.set_disk_syncs(false);
    const std::vector<std::pair<Asked, ErrorCode>> pipeline{
        {creation("/teams/shop/a", "123456"), ErrorCode::kOk},
        {creation("/teams/shop/b", "12345"), ErrorCode::kQuotaExceeded},
        {creation("/teams/shop/b", "1234"), ErrorCode::kOk},
        {creation("/teams/shop/c"), ErrorCode::kQuotaExceeded},
        {setting("/teams/shop/b", "12345"), ErrorCode::kQuotaExceeded},
        {deletion("/teams/shop/a"), ErrorCode::kOk},
        {creation("/teams/shop/c", "123456"), ErrorCode::kOk}};
    for (const auto& [request, error] : pipeline) teams.send(teams.owner, request);
    teams.server.set_disk_syncs(true);
    for (const auto& [request, error] : pipeline) CHECK(teams.server.next(teams.owner).header.error == error);
}

TEST_CASE("a quota counts a subtree whose top was deleted and created again", "[core][tenants]") {
    Teams teams(default_options(), shop_with("quota-nodes=2"));
    teams.create_top();
    teams.must(teams.owner, creation("/teams/shop/a"));
    for (const auto* path : {"/teams/shop/a", "/teams/shop"}) teams.must(teams.owner, deletion(path));
    for (const auto* path : {"/other", "/other/a", "/teams/shop", "/teams/shop/b"})
        teams.must(teams.owner, creation(path));
    CHECK(teams.error(teams.owner, creation("/teams/shop/c")) == ErrorCode::kQuotaExceeded);
}

TEST_CASE("a tenant above its quota may shrink, and an operator may exceed it", "[core][tenants]") {
    Teams teams(default_options(), shop_with("quota-bytes=10"));
    teams.create_top();
    teams.must(teams.super, setting("/teams/shop", std::string(100, 'x')));
    teams.must(teams.owner, setting("/teams/shop", std::string(50, 'x')));
    CHECK(teams.error(teams.owner, setting("/teams/shop", std::string(51, 'x'))) == ErrorCode::kQuotaExceeded);
}

TEST_CASE("only callers that a tenant admits use up its limits", "[core][tenants]") {
    const bool of_record = GENERATE(true, false);
    auto options = default_options();
    if (!of_record)
        options.limit_rules["rule"] =
            znode::parse_limit_rule("requests=10 watches=1 ephemerals=1 for subtree /teams/shop").value();
    Teams teams(options, shop_with(of_record ? "requests=10\nwatches=1\nephemerals=1" : ""));
    teams.create_top();
    teams.server.advance(Millis(2000));
    teams.server.set_disk_syncs(false);
    for (int n = 0; n < 50; ++n) {
        teams.send(teams.neighbour, creation("/teams/shop/e", "", CreateMode::kEphemeralSequential));
        teams.send(teams.anonymous, reading("/teams/shop", true));
    }
    teams.send(teams.anonymous,
               asked(OpCode::kSetWatches, wire::SetWatchesRequest{teams.now(), {"/teams/shop"}, {}, {}}));
    teams.send(teams.owner, creation("/teams/shop/first", "", CreateMode::kEphemeral));
    teams.server.set_disk_syncs(true);
    CHECK(teams.server.pending(teams.neighbour) == 50);
    CHECK(teams.server.next(teams.owner).header.error == ErrorCode::kOk);
    teams.must(teams.reader, reading("/teams/shop", true));

    CHECK(teams.error(teams.writer, reading("/teams/shop/first", true)) == ErrorCode::kSystemError);
    CHECK(teams.error(teams.writer, creation("/teams/shop/second", "", CreateMode::kEphemeral)) ==
          ErrorCode::kSystemError);
    for (int n = 0; n < 20; ++n) teams.send(teams.reader, reading("/teams/shop"));
    CHECK(teams.server.pending(teams.reader) == 7);
    teams.must(teams.owner, reading("/teams"));
}

TEST_CASE("requests that another tenant refuses count against the rate of the caller's own", "[core][tenants]") {
    Teams teams(default_options(), shop_with("requests=10"));
    for (int n = 0; n < 30; ++n) {
        teams.send(teams.reader, reading("/mail"));
        teams.send(teams.owner, reading("/outside"));
        teams.send(teams.writer, reading("/mail"));
    }
    CHECK(teams.server.pending(teams.reader) == 30);
    CHECK(teams.server.pending(teams.owner) == 30);
    CHECK(teams.server.pending(teams.writer) == 11);
}

TEST_CASE("a tenant's limit of sessions counts its writers", "[core][tenants]") {
    Teams teams(default_options(), shop_with("sessions=3"));
    const auto is_served = [&](const std::string& name) {
        const auto session = teams.client(name);
        teams.send(session, reading("/"));
        return !teams.server.closed(session);
    };
    CHECK((is_served("reader") && is_served("neighbour") && is_served("writer")));
    CHECK_FALSE(is_served("owner"));
    teams.change_shop(shop_with("sessions=4"));
    CHECK(is_served("owner"));
    CHECK_FALSE(is_served("writer"));
}

}  // namespace
}  // namespace zabd::core::test::tenants
