// What the core counts for those who watch a server from outside.
#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

using namespace std::chrono_literals;
using namespace zabd;
using namespace zabd::core::test;
using wire::ErrorCode;
using wire::OpCode;

namespace {

core::Counters counters_of(Server& server) { return server.core().inspect().status().counters; }

}  // namespace

TEST_CASE("an election is counted by all, its end by what each became", "[core][counters]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto leader = counters_of(ensemble[ensemble.leader()]);
    const auto follower = counters_of(ensemble[ensemble.follower()]);
    for (const auto& counters : {leader, follower}) {
        CHECK(counters.lookings >= 1);
        CHECK(counters.election.count >= 1);
        CHECK(counters.unavailable.count == 1);
        CHECK(counters.election.sum <= counters.unavailable.sum);
    }
    CHECK(leader.unavailable_leading.count == 1);
    CHECK(leader.follower_sync.count == 0);
    CHECK(leader.syncs_log == 2);
    CHECK(leader.syncs_snapshot == 0);
    CHECK(follower.unavailable_leading.count == 0);
    CHECK(follower.follower_sync.count == 1);
    CHECK(follower.observer_sync.count == 0);

    const auto led = ensemble.leader();
    ensemble.isolate(led);
    REQUIRE(ensemble.await([&] { return ensemble.leader() != 0 && ensemble.leader() != led; }));
    CHECK(counters_of(ensemble[ensemble.leader()]).lookings > 1);
    CHECK(counters_of(ensemble[ensemble.leader()]).unavailable_leading.count == 1);
}

TEST_CASE("a transaction is counted as a proposal and as a commit on either side", "[core][counters]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    auto& leader = ensemble[ensemble.leader()];
    auto& follower = ensemble[ensemble.follower()];
    const auto session = follower.connect();
    for (const auto* path : {"/a", "/b", "/c"}) REQUIRE(follower.create(session, path) == ErrorCode::kOk);
    CHECK(follower.data_of(session, "/a"));
    ensemble.pass(100ms);
    CHECK(counters_of(leader).proposals == 4);
    CHECK(counters_of(leader).commits == 4);
    CHECK(counters_of(leader).commit_time.count == 4);
    CHECK(counters_of(leader).proposals_received == 0);
    CHECK(counters_of(follower).proposals == 0);
    CHECK(counters_of(follower).commits == 0);
    CHECK(counters_of(follower).proposals_received == 4);
    CHECK(counters_of(follower).commits_received == 4);
    CHECK(counters_of(follower).propagation.count == 4);
    CHECK(counters_of(follower).write_latency.count == 3);
    CHECK(counters_of(follower).read_latency.count == 1);
}

TEST_CASE("a client that leaves without a word, and comes back elsewhere", "[core][counters]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    auto& leader = ensemble[ensemble.leader()];
    auto& first = ensemble[ensemble.follower()];
    auto& second = ensemble[ensemble.follower(ensemble.follower())];
    first.disconnect(first.open());  // it asked for nothing
    const auto session = first.connect();
    first.disconnect(session.connection);
    CHECK(counters_of(first).connect_requests == 1);
    CHECK(counters_of(first).connections_dropped == 1);
    CHECK(counters_of(leader).revalidations == 0);

    const auto again = second.reattach(session);
    REQUIRE(again.id == session.id);
    CHECK(counters_of(second).connect_requests == 1);
    CHECK(counters_of(second).reconnects == 1);
    CHECK(counters_of(leader).revalidations == 1);
    second.ask(again, 1, OpCode::kCloseSession);
    second.disconnect(again.connection);
    CHECK(counters_of(second).connections_dropped == 0);
}

TEST_CASE("syncs are pending on the leader until a quorum has confirmed it", "[core][counters]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto led = ensemble.leader();
    auto& leader = ensemble[led];
    const auto session = leader.connect();
    for (int n = 1; n <= 3; ++n) ensemble.delay(n, led, n != led);
    leader.ask(session, 1, OpCode::kSync, wire::NullablePathRequest{"/"});
    leader.ask(session, 2, OpCode::kSync, wire::NullablePathRequest{"/"});
    CHECK(leader.core().inspect().status().syncs_pending == 2);
    for (int n = 1; n <= 3; ++n) ensemble.delay(n, led, false);
    CHECK(leader.pending(session) == 2);
    CHECK(leader.core().inspect().status().syncs_pending == 0);
}

TEST_CASE("watches are counted by the event that fires them", "[core][counters]") {
    Server server;
    const auto session = server.connect();
    const auto other = server.connect();
    for (const auto& one : {session, other}) {
        server.ask(one, 1, OpCode::kExists, wire::ReadRequest{"/a", true});
        server.next_reply(one);
    }
    REQUIRE(server.create(session, "/a") == ErrorCode::kOk);
    const auto counters = counters_of(server);
    const auto& [created, deleted, changed, children] = counters.watches_fired;
    CHECK(created.count == 1);
    CHECK(created.sum == 2);
    CHECK(deleted.count + changed.count + children.count == 0);
    CHECK(counters.event_bytes > 0);
    CHECK(counters.reply_bytes > 0);
    CHECK(counters.lookings == 0);  // it is alone
}
