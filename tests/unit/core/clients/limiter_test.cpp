// Limits for tenants: whom they bind, and what happens at each.
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"
#include "znode/path.hpp"

using namespace std::chrono_literals;
using namespace zabd;
using namespace zabd::core::test;
using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

namespace {

core::Options with_rule(std::string_view rule) {
    auto options = default_options();
    options.limit_rules.emplace("rule", znode::parse_limit_rule(rule).value());
    options.authentication.super_digest = znode::digest_identity("super:secret");
    return options;
}

Server::Session log_in(Server& server, std::string_view user_and_password) {
    const auto session = server.connect();
    server.ask(session, -4, OpCode::kAuth, wire::AuthRequest{0, "digest", user_and_password});
    REQUIRE(server.next(session).header.error == ErrorCode::kOk);
    return session;
}

void ask_exists(Server& server, const Server::Session& session, int times, std::string_view path = "/") {
    for (int i = 0; i < times; ++i) server.ask(session, i, OpCode::kExists, wire::ReadRequest{path, false});
}

ErrorCode try_watch(Server& server, const Server::Session& session, std::string_view path) {
    server.ask(session, 1, OpCode::kExists, wire::ReadRequest{path, true});
    return server.next_reply(session).header.error;
}

void pass(Server& server, Millis time) {
    for (; time > 0ms; time -= 100ms) server.advance(100ms);
}

}  // namespace

TEST_CASE("a tenant's connections share its rate evenly, and others are not slowed down", "[core][tenants]") {
    Server server(with_rule("requests=10 for identity digest:ann"));
    const auto first = log_in(server, "ann:a"), second = log_in(server, "ann:a"), impostor = log_in(server, "ann:b");
    const auto other = log_in(server, "bob:b");
    for (const auto& session : {first, second, other}) ask_exists(server, session, 100);
    ask_exists(server, impostor, 5);
    CHECK(server.pending(first) + server.pending(second) == 11);  // a second's worth at once
    CHECK(server.pending(other) == 100);
    CHECK(server.pending(impostor) == 5);
    pass(server, 4s);
    CHECK(server.pending(first) == 31);
    CHECK(server.pending(second) == 20);
    CHECK(server.hits(Limit::kRequests) > 0);

    server.ask(second, wire::kXidPing, OpCode::kPing);
    CHECK(server.pending(second) == 21);
}

TEST_CASE("a rate of bytes counts the answers, and one of a subtree only what goes there", "[core][tenants]") {
    Server server(with_rule("bytes=10000 for subtree /slow"));
    const auto session = server.connect(), other = server.connect();
    REQUIRE(server.create(session, "/slow", {}, std::string(5000, 'x')) == ErrorCode::kOk);
    pass(server, 2s);
    for (int i = 0; i < 20; ++i) server.ask(session, i, OpCode::kGetData, wire::ReadRequest{"/slow", false});
    ask_exists(server, other, 500, "/slower");
    CHECK(server.pending(other) == 500);
    pass(server, 3s);
    CHECK(server.pending(session) == 8);
}

TEST_CASE("a client that is paused for its rate keeps its session", "[core][tenants]") {
    Server server(with_rule("bytes=1 for address *"));
    const auto session = server.connect(4000);
    ask_exists(server, session, 500);
    REQUIRE(server.paused(session));
    pass(server, 20s);
    CHECK_FALSE(server.closed(session));
    CHECK(server.pending(session) == 15);
}

TEST_CASE("one session too many ends at its first request, but none that reconnects", "[core][tenants]") {
    Server server(with_rule("sessions=2 for address 127.0.0.0/8"));
    const auto admitted = [&](const Server::Session& session) {
        ask_exists(server, session, 1);
        return !server.closed(session);
    };
    const auto first = server.connect(), second = server.connect(), super = log_in(server, "super:secret");
    CHECK((admitted(super) && admitted(first) && admitted(second)));
    CHECK_FALSE(admitted(server.connect()));
    CHECK(server.hits(Limit::kSessions) == 1);
    CHECK(server.core().inspect().status().sessions == 3);
    CHECK(admitted(log_in(server, "super:secret")));

    server.disconnect(first.connection);
    CHECK(admitted(server.connect()));
    CHECK(admitted(server.reattach(first)));
}

TEST_CASE("a super user's watches are not its address's, and other rules leave a rate as it is", "[core][tenants]") {
    Server server(with_rule("requests=10 watches=1 for address *"));
    const auto super = log_in(server, "super:secret"), client = server.connect();
    CHECK(try_watch(server, super, "/") == ErrorCode::kOk);
    CHECK(try_watch(server, client, "/") == ErrorCode::kOk);
    ask_exists(server, client, 50);
    REQUIRE(server.pending(client) == 10);
    REQUIRE(server.create(super, znode::kLimitsPath, {}, "other=watches=5 for subtree /x") == ErrorCode::kOk);
    CHECK(server.core().inspect().limit_rules().size() == 2);
    server.advance(0ms);
    CHECK(server.pending(client) == 10);
}

TEST_CASE("the sessions of an identity are counted once it is known", "[core][tenants]") {
    Server server(with_rule("sessions=1 for identity digest:*"));
    for (const auto& [user, closed] : {std::pair("ann:a", false), {"bob:b", false}, {"ann:a", true}}) {
        const auto session = log_in(server, user);
        ask_exists(server, session, 1);
        CHECK(server.closed(session) == closed);
    }
}

TEST_CASE("a tenant's watches are limited, and one that has fired makes room", "[core][tenants]") {
    Server server(with_rule(GENERATE("watches=2 for address *", "watches=2 for subtree /w")));
    const auto first = server.connect(), second = server.connect();
    REQUIRE(server.create(first, "/w") == ErrorCode::kOk);
    CHECK(try_watch(server, first, "/w/1") == ErrorCode::kNoNode);
    CHECK(try_watch(server, second, "/w/2") == ErrorCode::kNoNode);
    CHECK(try_watch(server, second, "/w/3") == ErrorCode::kSystemError);
    CHECK(try_watch(server, second, "/w/2") == ErrorCode::kNoNode);
    CHECK(server.hits(Limit::kWatches) == 1);
    REQUIRE(server.create(first, "/w/1") == ErrorCode::kOk);
    CHECK(try_watch(server, second, "/w/3") == ErrorCode::kNoNode);
}

TEST_CASE("a new rule of a subtree counts the watches and ephemerals that exist", "[core][tenants]") {
    Server server(with_rule("sessions=9 for address *"));
    const auto client = server.connect(), super = log_in(server, "super:secret");
    REQUIRE(server.create(client, "/w") == ErrorCode::kOk);
    const auto add = [&](int i) {
        const auto path = "/w/" + std::to_string(i);
        const auto created = server.create(client, path, CreateMode::kEphemeral);
        return std::pair(created, try_watch(server, client, path));
    };
    for (int i = 0; i < 99; ++i) add(i);
    REQUIRE(server.create(super, znode::kLimitsPath, {}, "w=watches=100 ephemerals=100 for subtree /w") ==
            ErrorCode::kOk);
    CHECK(add(99) == std::pair(ErrorCode::kOk, ErrorCode::kOk));
    CHECK(add(100) == std::pair(ErrorCode::kSystemError, ErrorCode::kSystemError));
}

TEST_CASE("a tenant's ephemerals are limited, with those in flight and after a reconnect", "[core][tenants]") {
    Server server(with_rule(GENERATE("ephemerals=3 for address *", "ephemerals=3 for subtree /e")));
    const auto first = server.connect(), second = server.connect();
    REQUIRE(server.create(first, "/e") == ErrorCode::kOk);
    server.set_disk_syncs(false);
    for (int i = 0; i < 5; ++i)
        server.ask(first, i, OpCode::kCreate, Server::create_request("/e/", CreateMode::kEphemeralSequential));
    server.set_disk_syncs(true);
    for (int i = 0; i < 5; ++i)
        CHECK(server.next(first).header.error == (i < 3 ? ErrorCode::kOk : ErrorCode::kSystemError));
    CHECK(server.create(second, "/e/persistent") == ErrorCode::kOk);

    server.disconnect(first.connection);
    const auto again = server.reattach(first);
    CHECK(server.create(second, "/e/x", CreateMode::kEphemeral) == ErrorCode::kSystemError);
    server.ask(again, 1, OpCode::kCloseSession);
    CHECK(server.create(second, "/e/x", CreateMode::kEphemeral) == ErrorCode::kOk);
    CHECK(server.hits(Limit::kEphemerals) == 3);
}

TEST_CASE("only who may change the members may set rules, and those replace the configured ones", "[core][tenants]") {
    Server server(with_rule("requests=1 for address *"));
    const auto slowed = server.connect(), super = log_in(server, "super:secret");
    CHECK(server.create(slowed, znode::kLimitsPath) == ErrorCode::kNoAuth);
    ask_exists(server, slowed, 50);
    ask_exists(server, super, 50);
    CHECK(server.pending(slowed) == 1);
    for (int i = 0; i < 50; ++i) (void)server.next(super);

    REQUIRE(server.create(super, znode::kLimitsPath, {}, "rule=watches=0 for address *\nnonsense") == ErrorCode::kOk);
    server.advance(0ms);
    for (int i = 0; i < 50; ++i) (void)server.next(slowed);
    CHECK(try_watch(server, slowed, "/") == ErrorCode::kSystemError);
    CHECK(server.count(core::Event::Kind::kWarning, "a rule in /zookeeper/zabd_limits has no effect: line 2") == 1);
    server.ask(slowed, 1, OpCode::kDelete, wire::VersionedRequest{znode::kLimitsPath, -1});
    CHECK(server.next(slowed).header.error == ErrorCode::kNoAuth);
}

TEST_CASE("only who may change the members may create or delete the wanted record", "[core][tenants]") {
    Server server(with_rule("requests=1000 for address *"));
    const auto anonymous = server.connect(), super = log_in(server, "super:secret");
    CHECK(server.create(anonymous, "/zookeeper/wanted") == ErrorCode::kNoAuth);
    REQUIRE(server.create(super, "/zookeeper/wanted") == ErrorCode::kOk);
    server.ask(anonymous, 1, OpCode::kDelete, wire::VersionedRequest{"/zookeeper/wanted", -1});
    CHECK(server.next(anonymous).header.error == ErrorCode::kNoAuth);
}

TEST_CASE("a write beyond a quota is reported, whether or not it is refused", "[core][tenants]") {
    auto options = default_options();
    options.prepare.enforce_quota = true;
    Server server(options);
    const auto session = server.connect();
    for (const auto* path : {"/q", "/zookeeper/quota/q"}) REQUIRE(server.create(session, path) == ErrorCode::kOk);
    REQUIRE(server.create(session, "/zookeeper/quota/q/zookeeper_limits", {}, "count=1,bytes=-1=;countHardLimit=2") ==
            ErrorCode::kOk);
    CHECK(server.create(session, "/q/1") == ErrorCode::kOk);
    CHECK(server.create(session, "/q/2") == ErrorCode::kQuotaExceeded);
    CHECK(server.hits(Limit::kSoftQuota) == 1);
    CHECK(server.hits(Limit::kHardQuota) == 1);
}

TEST_CASE("lookups share the rate of their tenant, and only a few of them wait", "[core][tenants]") {
    Server server(with_rule("requests=10 for address 127.0.0.1"));
    const auto count = [&](ErrorCode error) {
        return std::ranges::count(server.lookups(), error,
                                  [](const auto& one) { return std::get<core::NodeAnswer>(one).error; });
    };
    ask_exists(server, server.connect(), 6);
    for (int i = 0; i < 100; ++i) server.look_up(core::NodeQuery{"/"});
    CHECK(count(ErrorCode::kOk) == 5);
    CHECK(count(ErrorCode::kThrottledOp) == 100 - 5 - 16);
    server.look_up(core::NodeQuery{"/missing"}, "10.0.0.1");
    CHECK(count(ErrorCode::kNoNode) == 1);
    pass(server, 1s);
    CHECK(count(ErrorCode::kOk) == 15);
    pass(server, 700ms);
    server.look_up(core::NodeQuery{"/"});  // the refused ones have left no debt
    CHECK(count(ErrorCode::kOk) == 22);
    CHECK(server.core().inspect().status().connections == 1);
    server.core().check_invariants();
}

TEST_CASE("an export that has begun waits however many others do, and sees the tree as it is after the wait",
          "[core][tenants]") {
    Server server(with_rule("requests=20 for address *"));
    const auto super = log_in(server, "super:secret");
    for (const auto* path : {"/slow", "/slow/a", "/slow/b", "/slow/c"})
        REQUIRE(server.create(super, path) == ErrorCode::kOk);
    const core::WalkQuery all{.below = "/", .deep = true, .with_data = true};
    for (int i = 0; i < 50; ++i) server.look_up(all);
    server.look_up(all, "127.0.0.1", true);
    CHECK(server.lookups().size() == 50 - 16);
    server.ask(super, 1, OpCode::kSetAcl,
               wire::SetAclRequest{"/slow", wire::AclList{{wire::kRead, {"digest", "ben:hash"}}}, -1});
    pass(server, 1s);
    REQUIRE(server.lookups().size() == 51);
    const auto nodes = [&](int i) { return std::get<core::WalkAnswer>(server.lookups()[i]).nodes.size(); };
    CHECK(nodes(50) == nodes(0) - 3);
}
