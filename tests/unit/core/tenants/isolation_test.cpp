// No request lets a caller past a tenant: a matrix of the opcodes, and a comparison of two trees that only it hides.
#include "tests/unit/core/tenants/opcode_rows.hpp"
#include "znode/quota.hpp"

#include <algorithm>
#include <array>
#include <random>

namespace zabd::core::test::tenants {
namespace {

/// Every frame that the client has got. Of a feed only the entries and the end, because its batches depend on the load.
std::vector<std::string> frames_for(Server& server, const Server::Session& session) {
    std::vector<std::string> frames;
    while (server.pending(session) != 0) {
        const auto frame = server.next(session);
        if (frame.header.xid != wire::kXidFeed) {
            frames.push_back(wire::encoded(frame.header) + frame.body);
            continue;
        }
        wire::Decoder in(frame.body);
        wire::BatchHead head;
        wire::decode(in, head);
        REQUIRE(wire::for_each_entry<wire::FeedChange>(
            in.rest(), [&](const auto& change) { frames.push_back(wire::encoded(change)); }));
        if (head.status > wire::BatchStatus::kComplete) frames.push_back(wire::encoded(head));
    }
    return frames;
}

/// The subtree of shop and the records, with stats and ACLs.
std::string guarded_nodes(const Server& server) {
    const std::array<wire::Id, 1> super{{{"super", ""}}};
    const auto inspector = server.core().inspect();
    std::string text;
    const auto all = inspector.walk({.below = "/", .deep = true, .nodes_max = 100'000, .bytes_max = 1 << 30}, super);
    for (const auto& listed : all.nodes) {
        if (!listed.path.contains("/teams/shop/") && !listed.path.ends_with("/teams/shop") &&
            !znode::is_at_or_below(listed.path, znode::kTenantsPath))
            continue;
        const auto node = inspector.node(listed.path, super).node;
        text += node.path + wire::encoded(node.stat) + wire::encoded(node.acl) + std::string(node.data.view());
    }
    return text;
}

TEST_CASE("every opcode has a row in the matrix of tenants", "[core][tenants]") {
    auto covered = kOpcodesWithoutPath;
    covered.push_back(OpCode::kCheck);  // in a multi
    for (const auto& row : opcode_rows()) covered.push_back(row.request("/").op);
    for (const auto& info : wire::kOpTable) {
        CAPTURE(info.name);
        CHECK(std::ranges::count(covered, info.op) != 0);
    }
}

TEST_CASE("Z-94: each opcode needs its grant, though the node is open or missing", "[core][tenants]") {
    using Caller = std::pair<Server::Session Teams::*, Needs>;
    const auto [caller, has] = GENERATE(values<Caller>({{&Teams::super, Needs::kManage},
                                                        {&Teams::owner, Needs::kManage},
                                                        {&Teams::writer, Needs::kWrite},
                                                        {&Teams::reader, Needs::kRead},
                                                        {&Teams::neighbour, Needs::kNothing},
                                                        {&Teams::anonymous, Needs::kNothing}}));
    for (const auto& row : opcode_rows())
        for (const std::string path :
             {"/teams/shop", "/teams/shop/node", "/teams/shop/missing", "/teams/shop/no/parent"}) {
            CAPTURE(row.name, path, has);
            Teams teams;
            teams.create_top();
            teams.must(teams.owner, creation("/teams/shop/node", "canary"));
            const auto before = guarded_nodes(teams.server);
            const auto transcript_before = teams.server.transcript().size();
            CHECK((teams.error(teams.*caller, row.request(path)) == ErrorCode::kNoAuth) == (has < row.needs));
            if (has < row.needs) CHECK(guarded_nodes(teams.server) == before);
            if (has != Needs::kNothing) continue;
            CHECK_FALSE(teams.server.transcript().substr(transcript_before).contains("canary"));
            (void)frames_for(teams.server, teams.*caller);
            teams.must(teams.owner, setting("/teams/shop/node", "later"));
            teams.must(teams.owner, creation("/teams/shop/missing"));
            CHECK(teams.server.pending(teams.*caller) == 0);
        }
}

/// The owner's writes differ with the seed, but their number does not, so the zxids are the same.
class SecretWorld {
public:
    explicit SecretWorld(unsigned seed) : random_(seed) {
        teams.create_top();
        for (const auto* path : {"/zookeeper/quota/teams", "/zookeeper/quota/teams/shop"})
            teams.must(teams.super, creation(path));
        teams.must(teams.super, creation(znode::limits_path("/teams/shop"), "count=-1,bytes=-1"));
        teams.must(teams.super, creation(znode::stats_path("/teams/shop")));
        for (int n = 0; n < 12; ++n) write();
    }

    void write() {
        auto path = std::string("/teams/shop/") + "abc"[random_() % 3];
        if (random_() % 2 == 0) path += std::string("/") + "abc"[random_() % 3];
        const std::string data(random_() % 50, static_cast<char>('a' + random_() % 26));
        const auto mode = random_() % 4 == 0 ? CreateMode::kEphemeralSequential : CreateMode::kPersistent;
        const std::array requests{creation(path, data, mode),
                                  creation(path, data),
                                  creation("/zookeeper/quota" + path),
                                  setting(path, data),
                                  setting("/teams/shop", data),
                                  deletion(path),
                                  asked(OpCode::kSetAcl, wire::SetAclRequest{path, znode::open_list()})};
        (void)teams.reply(teams.super, requests.at(random_() % requests.size()));
    }

    /// What the neighbour learns from a request, and from HTTP's reads of the same path.
    std::vector<std::string> learn(const Asked& request, const std::string& path) {
        const auto before = guarded_nodes(teams.server);
        teams.send(teams.neighbour, request);
        teams.server.advance(Millis(10));
        REQUIRE(guarded_nodes(teams.server) == before);
        auto learned = frames_for(teams.server, teams.neighbour);
        const std::array<wire::Id, 1> identity{{{"x509", "CN=neighbour"}}};
        const auto inspector = teams.server.core().inspect();
        const auto add = [&](const NodeView& node) {
            learned.push_back(node.path + wire::encoded(node.stat) + std::string(node.data.view()));
        };
        const auto found = inspector.node(path, identity);
        const auto below = inspector.walk({.below = path, .deep = true, .with_data = true}, identity);
        add(found.node);
        std::ranges::for_each(below.nodes, add);
        learned.push_back(wire::encoded(found.error) + wire::encoded(below.error) +
                          inspector.shown_path(path, identity));
        learned.push_back(inspector.decide_access(path, wire::kCreate, identity).rule);
        const auto any_name = [](std::string_view) { return true; };
        for (const auto& hidden : inspector.ephemerals_named(any_name, kFirstEphemeral, 1000, identity).hidden)
            learned.push_back(hidden);
        return learned;
    }

    Teams teams;

private:
    std::mt19937 random_;
};

TEST_CASE("Z-95: a neighbour changes nothing of a tenant, and its answers do not depend on the tenant's tree",
          "[core][tenants]") {
    const auto seed = GENERATE(range(1U, 9U));
    CAPTURE(seed);
    std::mt19937 random(seed);
    const auto pick = [&](const auto& list) { return *std::next(list.begin(), random() % list.size()); };
    const auto rows = opcode_rows();
    const std::vector<std::string> tops{"",
                                        "/",
                                        "/teams",
                                        "/teams/shop",
                                        "/teams/shop",
                                        "/teams/shopping",
                                        "/mail",
                                        "/teams//shop",
                                        "/zookeeper",
                                        "/zookeeper/quota",
                                        "/zookeeper/quota/teams/shop",
                                        std::string(znode::kTenantsPath),
                                        znode::record_path("shop")};
    const std::vector<std::string> ends{"", "", "", "/", "/a", "/b", "/a/b", "/c/c", "/../shop/a", "/zookeeper_stats"};
    SecretWorld one(2 * seed), other(2 * seed + 1);
    REQUIRE(guarded_nodes(one.teams.server) != guarded_nodes(other.teams.server));
    for (int step = 0; step < 500; ++step) {
        const auto path = pick(tops) + pick(ends);
        const auto row = pick(rows);
        CAPTURE(step, row.name, path);
        auto request = row.request(path);
        if (wire::info_of(request.op).record == wire::RequestRecord::kCreate && random() % 2 == 0)
            request = multi_of({creation("/mail/own" + std::to_string(step)), request});
        REQUIRE(one.learn(request, path) == other.learn(request, path));
        one.write();
        other.write();
    }
    one.teams.server.core().check_invariants();
}

}  // namespace
}  // namespace zabd::core::test::tenants
