// One client's large work is done in slices and turns, and the others are served in between.
#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"
#include "tests/unit/core/server.hpp"
#include "zab/quorum_peer.hpp"

using namespace std::chrono_literals;
using namespace zabd;
using namespace zabd::core::test;
using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

namespace {

constexpr int kMany = 500;

core::Options small_steps() {
    auto options = default_options();
    options.work_per_step = 2000;
    options.send_buffer_bytes = 10'000;
    options.large_answer_bytes = 2500;
    return options;
}

void create_many(Server& server, const Server::Session& session, CreateMode mode) {
    REQUIRE(server.create(session, "/many") == ErrorCode::kOk);
    for (int i = 0; i < kMany; ++i)
        REQUIRE(server.create(session, "/many/" + std::to_string(i), mode) == ErrorCode::kOk);
}

void watch_all(Server& server, const Server::Session& session) {
    server.ask(session, 1, OpCode::kAddWatch, wire::AddWatchRequest{"/", wire::AddWatchMode::kPersistentRecursive});
    REQUIRE(server.next(session).header.error == ErrorCode::kOk);
}

void ask_read(Server& server, const Server::Session& session, Xid xid, OpCode op, std::string_view path) {
    server.ask(session, xid, op, wire::ReadRequest{path, false});
}

}  // namespace

TEST_CASE("nobody sees half of the end of a large session, and pings are answered meanwhile", "[core][neighbours]") {
    Server server(small_steps());
    const auto large = server.connect(), other = server.connect();
    create_many(server, large, CreateMode::kEphemeral);
    const auto before = server.core().inspect().status();
    server.set_runs_deferred(false);
    server.ask(large, 9, OpCode::kCloseSession);
    REQUIRE_FALSE(server.core().inspect().is_consistent());
    const auto checkpoints = server.checkpoints().size();

    ask_read(server, other, 5, OpCode::kGetChildren, "/many");
    server.ask(other, 6, OpCode::kDelete, wire::VersionedRequest{"/many", -1});
    server.ask(other, wire::kXidPing, OpCode::kPing);
    CHECK(server.next(other).header.zxid == before.zxid_applied);
    int steps = 0;
    for (; !server.core().inspect().is_consistent(); server.run_deferred(), ++steps) {
        REQUIRE(server.pending(other) == 0);
        REQUIRE(server.core().inspect().status().digest == before.digest);
        REQUIRE(server.checkpoints().size() == checkpoints);
    }
    CHECK(steps >= 5);
    server.set_runs_deferred(true);
    const auto listed = server.next(other);
    CHECK(listed.header.zxid.value == before.zxid_applied.value + 1);
    CHECK(listed.as<wire::NamesReply>().names.empty());
    CHECK(server.next(other).header.error == ErrorCode::kOk);
    server.core().check_invariants();
    CHECK(Server::recovered_from(server).core().inspect().status().digest == server.core().inspect().status().digest);
}

TEST_CASE("a write waits for the end of a large session that is in flight, and a read does not", "[core][neighbours]") {
    Server server(small_steps());
    const auto large = server.connect(), other = server.connect();
    create_many(server, large, CreateMode::kEphemeral);
    server.set_disk_syncs(false);
    server.ask(large, 9, OpCode::kCloseSession);
    CHECK(server.data_of(other, "/many/7") == "");
    server.ask(other, 6, OpCode::kCreate, Server::create_request("/many/7"));
    server.set_disk_syncs(true);
    CHECK(server.next(other).header.error == ErrorCode::kOk);
}

TEST_CASE("large sessions expire on all members of an ensemble, which keeps its leader", "[core][neighbours]") {
    Ensemble ensemble(3, small_steps());
    REQUIRE(ensemble.elect());
    auto& follower = ensemble[ensemble.follower()];
    for (int n = 0; n < 3; ++n) {
        const auto session = follower.connect(4000);
        for (int i = 0; i < 100; ++i)
            REQUIRE(follower.create(session, "/e-", CreateMode::kEphemeralSequential) == ErrorCode::kOk);
    }
    const auto epoch = follower.core().inspect().status().epoch;
    REQUIRE(ensemble.await([&] { return follower.core().inspect().status().sessions == 0; }));
    CHECK(follower.core().inspect().status().ephemerals == 0);
    CHECK(follower.core().inspect().status().epoch == epoch);
    CHECK(ensemble.same_state());
}

TEST_CASE("a small request passes any number of large ones", "[core][neighbours]") {
    auto options = small_steps();
    options.work_per_step = 400;  // less than two listings
    Server server(options);
    const auto small = server.connect();
    create_many(server, small, CreateMode::kPersistent);
    std::vector<Server::Session> listers;
    for (int i = 0; i < 50; ++i) listers.push_back(server.connect());
    server.set_runs_deferred(false);
    for (const auto& lister : listers) ask_read(server, lister, 1, OpCode::kGetChildren, "/many");
    const auto answered = [&] {
        return std::ranges::count_if(listers, [&](auto& one) { return server.pending(one) != 0; });
    };
    for (int round = 0; round < 5; ++round) {
        ask_read(server, small, 1, OpCode::kExists, "/");
        server.run_deferred();
        CHECK(server.next(small).header.error == ErrorCode::kOk);
    }
    CHECK(answered() <= 10);
    server.set_runs_deferred(true);
    CHECK(answered() == 50);
}

TEST_CASE("a request that only the clock shows as slow ends its batch, and its client pays", "[core][neighbours]") {
    Server server;
    const auto slow = server.connect(), quick = server.connect();
    server.make_slow(slow, 100us);
    server.set_runs_deferred(false);
    for (int i = 0; i < 20; ++i) ask_read(server, slow, i, OpCode::kExists, "/");
    CHECK(server.pending(slow) == 1);
    for (int i = 0; i < 5000; ++i) ask_read(server, quick, i, OpCode::kExists, "/");
    CHECK(server.pending(quick) == 0);
    while (server.pending(quick) != 5000) server.run_deferred();
    CHECK(server.pending(slow) <= 3);
    for (auto answered = server.pending(slow); answered != 20; ++answered) {
        server.run_deferred();
        REQUIRE(server.pending(slow) == answered + 1);
    }
}

TEST_CASE("a session with few ephemerals but long paths ends without a list of them", "[core][neighbours]") {
    Server server(small_steps());
    const auto session = server.connect();
    for (int i = 0; i < 5; ++i)
        REQUIRE(server.create(session, "/" + std::string(3000, 'e'), CreateMode::kEphemeralSequential) ==
                ErrorCode::kOk);
    server.ask(session, 9, OpCode::kCloseSession);
    CHECK(server.log().back().txn.size() < 100);
    CHECK(server.core().inspect().status().ephemerals == 0);
}

TEST_CASE("a listing waits until the send buffers have room for it, and is refused if they never will",
          "[core][neighbours]") {
    const auto op = GENERATE(OpCode::kGetChildren, OpCode::kGetEphemerals);
    Server server(small_steps());
    const auto session = server.connect();
    // The last name says nothing about the others.
    for (const auto& path : {"/" + std::string(5000, 'x'), std::string("/y")})
        REQUIRE(server.create(session, path, CreateMode::kEphemeral) == ErrorCode::kOk);
    server.set_send_buffers({.bytes = 0, .bytes_max = 8000});
    for (const Xid xid : {1, 2}) ask_read(server, session, xid, op, "/");
    CHECK(server.next(session).body.size() > 5000);
    server.set_send_buffers({.bytes = 3500, .bytes_max = 8000});
    CHECK(server.pending(session) == 0);
    server.set_send_buffers({.bytes = 2500, .bytes_max = 8000});
    CHECK(server.next(session).body.size() > 5000);

    server.set_send_buffers({.bytes = 0, .bytes_max = 6000});
    ask_read(server, session, 3, op, "/");
    CHECK(server.next(session).header.error == ErrorCode::kSystemError);
    CHECK(server.hits(Limit::kAnswerBytes) == 1);
    CHECK_FALSE(server.closed(session));
}

TEST_CASE("a linearizable read waits for room also after its confirmation", "[core][neighbours]") {
    auto options = small_steps();
    options.linearizable_reads = true;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto leader = ensemble.leader(), follower = ensemble.follower();
    auto& server = ensemble[follower];
    const auto session = server.connect();
    REQUIRE(server.create(session, "/" + std::string(5000, 'x')) == ErrorCode::kOk);
    ensemble.delay(leader, follower, true);
    ask_read(server, session, 1, OpCode::kGetChildren, "/");
    server.set_send_buffers({.bytes = 3500, .bytes_max = 8000});
    ensemble.delay(leader, follower, false);
    ensemble.pass(100ms);
    CHECK(server.pending(session) == 0);
    server.set_send_buffers({.bytes = 0, .bytes_max = 8000});
    CHECK(server.next(session).body.size() > 5000);
}

TEST_CASE("reads that cannot wait do not overfill the send buffers when their node has grown", "[core][neighbours]") {
    Server server(small_steps());
    const auto reader = server.connect(), writer = server.connect();
    REQUIRE(server.create(writer, "/n") == ErrorCode::kOk);
    server.set_disk_syncs(false);
    server.ask(writer, 1, OpCode::kSetData, wire::SetDataRequest{"/n", std::string(10'000, 'x'), -1});
    server.set_send_buffers({.bytes = 0, .bytes_max = 30'000});
    server.ask(reader, 1, OpCode::kSetData, wire::SetDataRequest{"/", "", -1});
    for (Xid xid = 2; xid < 12; ++xid) ask_read(server, reader, xid, OpCode::kGetData, "/n");
    server.set_disk_syncs(true);
    CHECK(server.pending(reader) == 1 + 3);
    CHECK(server.closed(reader));
    server.core().check_invariants();
}

TEST_CASE("a client's reads are executed as fast as it takes their answers, also behind its writes",
          "[core][neighbours]") {
    const bool writes = GENERATE(false, true);
    CAPTURE(writes);
    auto options = small_steps();
    options.outstanding_max = 20;
    Server server(options);
    const auto slow = server.connect(), other = server.connect();
    REQUIRE(server.create(slow, "/n", {}, writes ? "" : std::string(1000, 'a')) == ErrorCode::kOk);
    server.set_reads(slow, false);
    server.set_disk_syncs(false);
    const auto set = [&](Xid xid, char c) {
        server.ask(slow, xid, OpCode::kSetData, wire::SetDataRequest{"/n", std::string(1000, c), -1});
    };
    if (writes) set(1, 'a');
    for (Xid xid = 2; xid < 102; ++xid) ask_read(server, slow, xid, OpCode::kGetData, "/n");
    if (writes) set(102, 'b');
    server.set_disk_syncs(true);
    CHECK(server.pending(slow) <= 12);
    CHECK(server.paused(slow));
    CHECK(server.core().inspect().unfinished() == core::Unfinished::kSlowClients);
    CHECK(server.create(other, "/other") == ErrorCode::kOk);
    CHECK_FALSE(server.paused(other));

    server.set_reads(slow, true);
    if (writes) CHECK(server.next(slow).header.xid == 1);
    for (Xid xid = 2; xid < 102; ++xid) {
        const auto reply = server.next(slow);
        REQUIRE(reply.header.xid == xid);
        REQUIRE(reply.as<wire::DataReply>().data == std::string(1000, 'a'));
    }
    CHECK_FALSE(server.paused(slow));
    CHECK_FALSE(server.closed(slow));
}

TEST_CASE("large reads between writes take their reserves from spare buffers, and keep them", "[core][neighbours]") {
    const auto [buffer_bytes, writes_in_flight] =
        GENERATE(table<std::size_t, std::uint64_t>({{20'000, 1}, {140'000, 4}, {1'000'000, 10}}));
    Server server(small_steps());
    const auto session = server.connect();
    REQUIRE(server.create(session, "/" + std::string(5000, 'x')) == ErrorCode::kOk);
    server.set_disk_syncs(false);
    server.set_send_buffers({.bytes = 0, .bytes_max = buffer_bytes});
    for (Xid xid = 1; xid < 20; xid += 2) {
        server.ask(session, xid, OpCode::kSetData, wire::SetDataRequest{"/", "", -1});
        ask_read(server, session, xid + 1, OpCode::kGetChildren, "/");
    }
    CHECK(server.core().inspect().zab().in_flight() == writes_in_flight);

    server.set_send_buffers({.bytes = buffer_bytes, .bytes_max = buffer_bytes});
    server.set_disk_syncs(true);
    CHECK_FALSE(server.closed(session));
    server.set_send_buffers({});
    CHECK(server.pending(session) == 20);
}

TEST_CASE("while the send buffers are full, large answers wait and small ones do not", "[core][neighbours]") {
    Server server(small_steps());
    const auto large = server.connect(), small = server.connect();
    REQUIRE(server.create(small, "/n", {}, std::string(5000, 'a')) == ErrorCode::kOk);
    server.step(core::SendBuffersFull{true});
    ask_read(server, large, 1, OpCode::kGetData, "/n");
    CHECK(server.data_of(small, "/") == "");
    CHECK(server.pending(large) == 0);
    server.step(core::SendBuffersFull{false});
    CHECK(server.pending(large) == 1);
}

TEST_CASE("a watcher that does not read holds up nobody, and later gets each event once and in order",
          "[core][neighbours]") {
    Server server(small_steps());
    const auto writer = server.connect(), slow = server.connect(), quick = server.connect();
    for (const auto& watcher : {slow, quick}) watch_all(server, watcher);
    server.ask(slow, 1, OpCode::kExists, wire::ReadRequest{"/many/400", true});  // a second watch of the same event
    REQUIRE(server.next(slow).header.error == ErrorCode::kNoNode);
    server.set_reads(slow, false);
    create_many(server, writer, CreateMode::kPersistent);
    CHECK(server.pending(quick) == kMany + 1);
    CHECK(server.pending(slow) < kMany / 2);
    ask_read(server, slow, 2, OpCode::kExists, "/many/499");

    server.set_reads(slow, true);
    CHECK(server.next(slow).as<wire::WatcherEvent>().type == wire::EventType::kNodeCreated);
    for (int i = 0; i < kMany; ++i) {
        const auto event = server.next(slow);
        REQUIRE(event.as<wire::WatcherEvent>().path == "/many/" + std::to_string(i));
    }
    CHECK(server.next(slow).header.xid == 2);
}

TEST_CASE("a watcher that is too far behind is closed, and the others are not", "[core][neighbours]") {
    auto options = small_steps();
    options.event_bytes_max = 20'000;
    Server server(options);
    const auto writer = server.connect(), slow = server.connect(), quick = server.connect();
    for (const auto& watcher : {slow, quick}) watch_all(server, watcher);
    server.set_reads(slow, false);
    create_many(server, writer, CreateMode::kPersistent);
    CHECK_FALSE(server.closed(slow));
    server.advance(1100ms);
    CHECK(server.closed(slow));
    CHECK(server.hits(Limit::kNotReading) == 1);
    CHECK_FALSE(server.closed(quick));
}

TEST_CASE("the watches of a connection that has gone are removed in slices, and fire for nobody",
          "[core][neighbours]") {
    Server server(small_steps());
    const auto gone = server.connect(), other = server.connect();
    for (int i = 0; i < kMany; ++i)
        server.ask(gone, 1, OpCode::kExists, wire::ReadRequest{"/" + std::to_string(i), true});
    server.set_runs_deferred(false);
    server.disconnect(gone.connection);
    CHECK(server.core().inspect().status().watches > kMany / 2);
    server.advance(0ms);
    CHECK(server.create(other, "/0") == ErrorCode::kOk);
    server.set_runs_deferred(true);
    CHECK(server.core().inspect().status().watches == 0);
    CHECK(server.core().inspect().status().watch_bytes == 0);
    CHECK(server.pending(gone) == kMany);
}

TEST_CASE("the smallest voter's memory stops the tree from growing, and nothing else", "[core][memory]") {
    Ensemble ensemble(3, default_options(), [](core::Options& options) {
        options.state_bytes_max = options.zab.self == ServerId{1} ? 100'000 : 10'000'000;
    });
    REQUIRE(ensemble.elect());
    ensemble.pass(1500ms);
    REQUIRE(ensemble.leader() != 1);
    auto& leader = ensemble[ensemble.leader()];
    auto& follower = ensemble[2];
    const auto session = follower.connect();
    const std::string data(1000, 'x');
    int made = 0;
    while (follower.create(session, "/" + std::to_string(made), {}, data) == ErrorCode::kOk) REQUIRE(++made < 100);
    CHECK(made > 70);
    CHECK(leader.hits(Limit::kMemory) == 1);
    ensemble.pass(100ms);
    CHECK(follower.count(core::Event::Kind::kWarning, "memory is short") == 1);

    const auto set = [&](std::string_view value) {
        follower.ask(session, 1, OpCode::kSetData, wire::SetDataRequest{"/0", value, -1});
        return follower.next_reply(session).header.error;
    };
    CHECK(set(data + data + data) == ErrorCode::kSystemError);
    CHECK(set(data) == ErrorCode::kOk);
    CHECK(follower.connect().id != SessionId::kNone);
    for (const auto* path : {"/1", "/2"}) {
        follower.ask(session, 1, OpCode::kDelete, wire::VersionedRequest{path, -1});
        CHECK(follower.next_reply(session).header.error == ErrorCode::kOk);
    }
    CHECK(follower.create(session, "/again", {}, data) == ErrorCode::kOk);
    CHECK(ensemble.same_state());
}

TEST_CASE("a voter without free memory stops all growth, while it serves", "[core][memory]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    REQUIRE(ensemble.leader() != 1);
    auto& leader = ensemble[ensemble.leader()];
    const auto session = leader.connect(40'000);
    const auto set = [&](std::string_view path) {
        leader.ask(session, 1, OpCode::kSetData, wire::SetDataRequest{path, "", -1});
        return leader.next_reply(session).header.error;
    };
    for (const auto* path : {"/plain", "/changed"}) REQUIRE(leader.create(session, path) == ErrorCode::kOk);
    REQUIRE(set("/changed") == ErrorCode::kOk);
    ensemble.pass(100ms);
    ensemble[1].step(core::MemoryLeft{.free_bytes = 0});
    ensemble.pass(1500ms);
    CHECK(leader.create(session, "/more") == ErrorCode::kSystemError);
    CHECK(set("/plain") == ErrorCode::kSystemError);
    CHECK(set("/changed") == ErrorCode::kOk);
    CHECK(leader.core().inspect().health(true).refusal.value().text.starts_with("server=1 has no free memory"));

    SECTION("it has memory again") { ensemble[1].step(core::MemoryLeft{.free_bytes = 1000}); }
    SECTION("it is gone") { ensemble.isolate(1); }
    ensemble.pass(4s);
    CHECK(leader.create(session, "/more") == ErrorCode::kOk);
    CHECK(set("/plain") == ErrorCode::kOk);
}

TEST_CASE("writes in flight count against the memory", "[core][memory]") {
    auto options = default_options();
    options.state_bytes_max = 100'000;
    Server server(options);
    const auto session = server.connect();
    server.set_disk_syncs(false);
    for (int i = 0; i < 500; ++i)
        server.ask(session, i, OpCode::kCreate,
                   Server::create_request("/" + std::to_string(i), {}, std::string(1000, 'x')));
    server.set_disk_syncs(true);
    CHECK(server.core().inspect().status().state_bytes <= 100'000);
    CHECK(server.core().inspect().status().state_bytes > 80'000);
}

TEST_CASE("watches get the memory that the tree leaves, and give way when it grows", "[core][memory]") {
    auto options = default_options();
    options.state_bytes_max = 100'000;
    options.watch_bytes_reserved = 10'000;
    Server server(options);
    const auto greedy = server.connect(), modest = server.connect();
    const auto watch = [&](const Server::Session& session, int i) {
        server.ask(session, 1, OpCode::kExists, wire::ReadRequest{"/w" + std::to_string(i), true});
        return server.next(session).header.error;
    };
    REQUIRE(watch(modest, 0) == ErrorCode::kNoNode);
    int watched = 0;
    while (watch(greedy, watched) == ErrorCode::kNoNode) REQUIRE(++watched < 1000);
    CHECK(watched > 500);
    CHECK(watch(greedy, 0) == ErrorCode::kNoNode);  // it has that one already
    server.advance(100ms);
    CHECK_FALSE(server.closed(greedy));

    REQUIRE(server.create(modest, "/large", {}, std::string(50'000, 'x')) == ErrorCode::kOk);
    server.advance(100ms);
    server.advance(100ms);
    CHECK(server.closed(greedy));
    CHECK_FALSE(server.closed(modest));
    CHECK(server.hits(Limit::kWatchMemory) == 2);
}

TEST_CASE("no watches are set again while they exceed their memory", "[core][memory]") {
    auto options = default_options();
    options.state_bytes_max = 100'000;
    Server server(options);
    const auto first = server.connect(), second = server.connect();
    const auto path = "/" + std::string(200'000, 'w');
    for (const auto& session : {first, second})
        server.ask(session, 1, OpCode::kSetWatches, wire::SetWatchesRequest{{}, {}, {path}, {}});
    CHECK_FALSE(server.closed(first));
    CHECK(server.closed(second));
}
