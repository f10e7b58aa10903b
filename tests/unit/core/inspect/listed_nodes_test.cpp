#include "core/inspect/inspect.hpp"
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

using namespace zabd;
using namespace zabd::core;
using namespace zabd::core::test;
using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

namespace {

const std::vector<wire::Id> kInsider{{"ip", "127.0.0.1"}};
const std::vector<wire::Id> kOutsider{{"ip", "10.0.0.1"}};
const Server::Hooks kWithCheckpoint{.elsewhere = {}, .stepped = [] {}};

/// /open/closed is for insiders. Everything else, also below it, is for everybody.
struct GuardedTree {
    Server server{default_options(), {Instant{}, WallTime{1}}, kWithCheckpoint};
    Server::Session session = server.connect();

    GuardedTree() {
        for (const auto* path : {"/open", "/open/queue", "/open/closed", "/open/closed/queue"}) add(path);
        change(OpCode::kSetAcl,
               wire::SetAclRequest{"/open/closed", wire::AclList{{wire::kRead | wire::kCreate, kInsider[0]}}, -1});
    }
    void add(std::string_view path, CreateMode mode = {}) {
        REQUIRE(server.create(session, path, mode) == ErrorCode::kOk);
    }
    void remove(std::string_view path) { change(OpCode::kDelete, wire::VersionedRequest{path, -1}); }
    void change(OpCode op, const auto& request) {
        server.ask(session, 1, op, request);
        REQUIRE(server.next_reply(session).header.error == ErrorCode::kOk);
    }
};

bool is_job(std::string_view name) { return name.starts_with("job"); }

/// In slices of one node.
template <class Place>
std::vector<std::string> all_named(Place first, auto slice_from) {
    std::vector<std::string> paths;
    for (std::optional next = first; next;) {
        const auto slice = slice_from(*next);
        for (const auto& node : slice.nodes) paths.push_back(node.path);
        next = slice.next;
    }
    return paths;
}

}  // namespace

TEST_CASE("a path is shown as far as listing nodes would find it", "[core][inspect]") {
    struct Case {
        const char* path;
        const char* shown;
    };
    const auto c = GENERATE(values<Case>({
        {"/", "/"},
        {"/open/closed", "/open/closed"},
        {"/open/closed/queue", "/open/closed/…"},
        {"/open/closed/queue/a", "/open/closed/…"},
        {"/open/closed/gone/a/b", "/open/closed/…"},
        {"/open/gone", "/open/gone"},
        {"/open/gone/a/b", "/open/gone/…"},
        {"/gone/a", "/gone/…"},
        {"no path", "no path"},
        {"", ""},
    }));
    CAPTURE(c.path);
    GuardedTree tree;
    const auto inspect = tree.server.core().inspect();
    CHECK(inspect.shown_path(c.path, kOutsider) == c.shown);
    CHECK(inspect.shown_path("/open/closed/queue/a", kInsider) == "/open/closed/queue/a");
}

TEST_CASE("nodes are found by their names, but not below a node that may not be read", "[core][inspect]") {
    GuardedTree tree;
    for (const auto* path : {"/open/queue/other", "/open/queue/job1", "/open/closed/queue/job1"}) tree.add(path);
    for (const auto* path : {"/job", "/other", "/open/closed/queue/job2"}) tree.add(path, CreateMode::kEphemeral);
    const auto inspect = tree.server.core().inspect();
    const auto ephemerals = [&](const auto& who) {
        return all_named(kFirstEphemeral, [&](auto from) { return inspect.ephemerals_named(is_job, from, 1, who); });
    };
    const auto parents = [&](const auto& who) {
        return all_named(znode::Slot{0}, [&](auto from) { return inspect.parents_of_named(is_job, from, 1, who); });
    };
    using Paths = std::vector<std::string>;
    CHECK(ephemerals(kInsider) == Paths{"/job", "/open/closed/queue/job2"});
    CHECK(ephemerals(kOutsider) == Paths{"/job"});
    CHECK(parents(kInsider) == Paths{"/open/queue", "/open/closed/queue"});
    CHECK(parents(kOutsider) == Paths{"/open/queue"});
}

TEST_CASE("a contender is first in line from the moment at which the last older one has gone", "[core][inspect]") {
    GuardedTree tree;
    auto& server = tree.server;
    const auto contender = [](int n) { return "/open/queue/c-000000000" + std::to_string(n); };
    const auto since = [&](Server& at, int n) { return at.core().inspect().first_in_line_since(contender(n)); };
    const auto began = server.now().wall;
    for (int n = 0; n < 4; ++n) tree.add("/open/queue/c-", CreateMode::kEphemeralSequential);
    server.advance(Millis(1000));
    tree.remove(contender(1));
    CHECK(since(server, 0) == began);
    CHECK_FALSE(since(server, 2));

    server.advance(Millis(1000));
    tree.remove(contender(0));
    const auto handed_over = server.now().wall;
    server.advance(Millis(1000));
    tree.remove(contender(3));
    CHECK(since(server, 2) == handed_over);

    server.step(FlushImages{});
    Server from_checkpoint(server, server.now(), kWithCheckpoint);
    CHECK_FALSE(since(from_checkpoint, 2));  // and not the time of its creation
}
