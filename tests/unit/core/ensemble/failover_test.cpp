// What clients see when the leader is lost: nothing, then answers; each write happens once or not at all.
#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

#include <string>

using namespace std::chrono_literals;
using namespace zabd;
using namespace zabd::core::test;
using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;

namespace {

core::Options patient_options() {
    auto options = default_options();
    options.hold_max = 30s;
    return options;
}

void ask_sequential(Server& server, const Server::Session& session, Xid xid) {
    server.ask(session, xid, OpCode::kCreate, Server::create_request("/q/n", CreateMode::kPersistentSequential));
}

void watch(Server& server, const Server::Session& session, std::string_view path) {
    server.ask(session, 99, OpCode::kExists, wire::ReadRequest{path, true});
    server.next_reply(session);
}

}  // namespace

TEST_CASE("Z-44: a follower's requests are answered once by the new leader, whatever the old one made of them",
          "[core][ensemble][failover]") {
    enum class Lost { kRequest, kProposal, kCommit };
    const auto lost = GENERATE(Lost::kRequest, Lost::kProposal, Lost::kCommit);
    Ensemble ensemble(3, patient_options());
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    const auto third = ensemble.follower(at);
    auto& follower = ensemble[at];
    const auto session = follower.connect(20'000);
    REQUIRE(follower.create(session, "/q") == ErrorCode::kOk);

    if (lost == Lost::kRequest) ensemble.delay(at, lead, true);
    if (lost == Lost::kProposal)
        for (const auto n : {at, third}) ensemble.delay(lead, n, true);
    if (lost == Lost::kCommit) ensemble.delay(lead, at, true);
    for (const Xid xid : {1, 2, 3}) ask_sequential(follower, session, xid);
    follower.ask(session, 4, OpCode::kSync, wire::NullablePathRequest{"/q"});
    follower.ask(session, 5, OpCode::kGetChildren, wire::ReadRequest{"/q", false});
    CHECK(follower.pending(session) == 0);

    ensemble.delay(at, third, true);
    ensemble.isolate(lead);
    ask_sequential(follower, session, 6);
    CHECK(follower.pending(session) == 0);
    for (const auto n : {at, third})
        for (const auto m : {lead, at, third}) ensemble.delay(n, m, false), ensemble.delay(m, n, false);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);

    REQUIRE_FALSE(follower.closed(session));
    for (const Xid xid : {1, 2, 3, 4}) {
        const auto reply = follower.next(session);
        CHECK(reply.header.xid == xid);
        CHECK(reply.header.error == ErrorCode::kOk);
    }
    CHECK(follower.next(session).as<wire::NamesReply>().names.size() == 3);
    CHECK(follower.next(session).header.xid == 6);
    CHECK(follower.pending(session) == 0);
    CHECK(children(follower, session, "/q") == 4);

    ensemble.rejoin(lead);
    REQUIRE(ensemble.elect());
    CHECK(ensemble.same_state());
}

TEST_CASE("a key rotation reaches a client whose session is being revalidated", "[core][ensemble][failover]") {
    const bool overdue = GENERATE(false, true);  // after 4 s, a rotation no longer waits for a client to be idle
    Ensemble ensemble(3, patient_options());
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    const auto session = ensemble[at].connect(20'000);
    ensemble[lead].step(core::RotateKey{{1, 2, 3}});
    ensemble.isolate(at);
    ensemble.pass(overdue ? 5s : 2s);  // the client's turn has come, but its member has no leader
    REQUIRE_FALSE(ensemble[at].closed(session));

    // Each answer of the leader takes a tick, so the member serves before the session is revalidated.
    ensemble.rejoin(at);
    REQUIRE(ensemble.await([&] {
        for (const auto& [from, to] : {std::pair(lead, at), std::pair(at, lead)}) {
            ensemble.delay(from, to, false);
            ensemble.delay(from, to, true);
        }
        return ensemble.serves(at);
    }));
    ensemble.pass(20ms);
    CHECK(ensemble[at].closed(session) == overdue);
    ensemble.delay(lead, at, false);
    ensemble.delay(at, lead, false);
    ensemble.pass(100ms);

    REQUIRE(ensemble[at].closed(session));
    const auto again = ensemble[at].reattach(session);
    CHECK(again.id == session.id);
    CHECK(again.password != session.password);
}

TEST_CASE("Z-44: nor is a request executed twice when only the follower's link broke", "[core][ensemble][failover]") {
    const bool delivered = GENERATE(true, false);
    const bool committed = GENERATE(true, false);
    Ensemble ensemble(3, patient_options());
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    auto& follower = ensemble[at];
    const auto session = follower.connect(20'000);
    REQUIRE(follower.create(session, "/q") == ErrorCode::kOk);
    const auto third = ensemble.follower(at);
    ensemble[third].set_disk_syncs(committed);
    ensemble.delay(delivered ? lead : at, delivered ? at : lead, true);
    for (const Xid xid : {1, 2}) ask_sequential(follower, session, xid);
    ensemble.isolate(at);
    ensemble.rejoin(at);
    ensemble.delay(lead, at, false);
    ensemble.delay(at, lead, false);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);
    for (const Xid xid : {1, 2}) CHECK(follower.next(session).header.xid == xid);
    CHECK(children(follower, session, "/q") == 2);
    ensemble[third].set_disk_syncs(true);
    ensemble.pass(100ms);
    CHECK(ensemble.same_state());
}

TEST_CASE("a leader that stepped down answers nothing until it serves again", "[core][ensemble][failover]") {
    Ensemble ensemble(3, patient_options());
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    auto& leader = ensemble[lead];
    const auto session = leader.connect(40'000);
    REQUIRE(leader.create(session, "/q") == ErrorCode::kOk);
    ensemble.isolate(lead);
    ask_sequential(leader, session, 1);
    leader.ask(session, -2, OpCode::kPing);
    leader.ask(session, 2, OpCode::kGetData, wire::ReadRequest{"/q", false});
    ensemble.pass(200ms);
    CHECK(ensemble.elect());  // the others
    CHECK(leader.core().inspect().status().state == core::ServerState::kLooking);
    CHECK(leader.pending(session) == 0);
    const auto other = ensemble.leader();
    const auto writer = ensemble[other].connect();
    REQUIRE(ensemble[other].create(writer, "/q/other") == ErrorCode::kOk);

    ensemble.rejoin(lead);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);
    REQUIRE_FALSE(leader.closed(session));
    for (const Xid xid : {wire::kXidPing, 1, 2}) CHECK(leader.next(session).header.xid == xid);
    CHECK(children(leader, session, "/q") == 2);
    CHECK(ensemble.same_state());
}

TEST_CASE("a session that was being opened when the leader was lost is opened by the next one",
          "[core][ensemble][failover]") {
    Ensemble ensemble(3, patient_options());
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    auto& follower = ensemble[at];
    ensemble.delay(at, lead, true);
    const auto opening = follower.connect();
    CHECK(opening.id == SessionId::kNone);
    follower.ask(opening, 1, OpCode::kExists, wire::ReadRequest{"/", false});
    ensemble.isolate(lead);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);
    CHECK(follower.connect_reply(opening.connection));
    CHECK(follower.next(opening).header.xid == 1);
    CHECK(follower.core().inspect().status().sessions == 1);
}

TEST_CASE("without a leader clients are held for a while, then let go; new ones are turned away",
          "[core][ensemble][failover]") {
    auto options = default_options();
    options.holds_half_timeout = GENERATE(true, false);
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto at = ensemble.follower();
    auto& follower = ensemble[at];
    const auto session = follower.connect(20'000);
    ensemble.isolate(at);
    follower.ask(session, 1, OpCode::kExists, wire::ReadRequest{"/", false});
    ensemble.pass(options.holds_half_timeout ? 9700ms : 1900ms);
    CHECK(follower.closed(follower.connect()) == options.holds_half_timeout);
    CHECK_FALSE(follower.closed(session));
    CHECK(follower.pending(session) == 0);
    ensemble.pass(options.holds_half_timeout ? 400ms : 200ms);
    CHECK(follower.closed(session));
    CHECK(follower.closed(follower.connect()));
    ensemble.rejoin(at);
    REQUIRE(ensemble.elect());
    CHECK(follower.reattach(session).id == session.id);
}

TEST_CASE("a member that hears nobody keeps its role, unless it can serve read-only", "[core][ensemble][failover]") {
    auto options = default_options();
    options.zab.serves_read_only = GENERATE(false, true);
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto at = GENERATE(false, true) ? ensemble.leader() : ensemble.follower();
    REQUIRE(ensemble[at].connect().id != SessionId::kNone);
    for (Ensemble::Number other = 1; other <= 3; ++other)
        if (other != at) ensemble.delay(at, other, true), ensemble.delay(other, at, true);
    ensemble.pass(4s);
    const auto status = ensemble[at].core().inspect().status();
    CHECK(status.partitioned == !options.zab.serves_read_only);
    CHECK((status.state == core::ServerState::kReadOnly) == options.zab.serves_read_only);
}

TEST_CASE("what is held of a client is bounded", "[core][ensemble][failover][bounds]") {
    auto options = patient_options();
    options.client_queue_bytes_max = 1000;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto at = ensemble.follower();
    auto& follower = ensemble[at];
    const auto session = follower.connect(20'000);
    ensemble.isolate(at);
    for (Xid xid = 1; xid <= 10; ++xid)
        follower.ask(session, xid, OpCode::kSetData, wire::SetDataRequest{"/", std::string(200, 'x'), -1});
    CHECK(follower.paused(session));
    ensemble.rejoin(at);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);
    CHECK_FALSE(follower.paused(session));
    CHECK(follower.pending(session) == 10);
}

TEST_CASE("Z-66: a snapshot under a follower's clients may hide that they have moved, so they come again",
          "[core][ensemble][failover]") {
    auto options = patient_options();
    options.two_states_bytes_max = GENERATE(as<std::uint64_t>(), 0, UINT64_MAX);
    options.zab.window_bytes_max = 0;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    auto& leader = ensemble[lead];
    auto& follower = ensemble[at];
    const auto writer = leader.connect(40'000);
    const auto watcher = follower.connect(40'000);
    const auto waiter = follower.connect(40'000);
    const auto idle = follower.connect(40'000);
    REQUIRE(leader.create(writer, "/a") == ErrorCode::kOk);
    REQUIRE(leader.create(writer, "/gone") == ErrorCode::kOk);
    watch(follower, watcher, "/a");
    ensemble.delay(at, lead, true);
    ask_sequential(follower, waiter, 1);
    ensemble.isolate(at);

    const wire::AclList acl{{wire::kRead, {"world", "anyone"}}, {wire::kAllPermissions, {"ip", "127.0.0.1"}}};
    leader.ask(writer, 1, OpCode::kCreate, wire::CreateRequest{"/a/acl", "data", acl, {}});
    REQUIRE(leader.next_reply(writer).header.error == ErrorCode::kOk);
    REQUIRE(leader.create(writer, "/a/e", CreateMode::kEphemeral) == ErrorCode::kOk);
    leader.ask(writer, 2, OpCode::kDelete, wire::VersionedRequest{"/gone", -1});
    leader.next_reply(writer);
    ensemble.pass(100ms);
    const auto compacted = leader.core().inspect().status().zxid_applied;
    leader.begin_log_at(compacted);

    ensemble.rejoin(at);
    ensemble.delay(at, lead, false);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);
    CHECK(leader.core().inspect().status().counters.syncs_snapshot == 1);
    CHECK(follower.checkpoint().zxid() >= compacted);
    CHECK(ensemble.same_state());
    CHECK(follower.closed(watcher));
    CHECK(follower.closed(waiter));
    CHECK(follower.closed(idle));
    const auto again = follower.reattach(idle);
    REQUIRE(again.id == idle.id);
    CHECK(follower.data_of(again, "/a/acl") == "data");
    CHECK(follower.data_of(again, "/gone") == std::nullopt);
    CHECK(follower.reattach(watcher).id == watcher.id);

    REQUIRE(follower.create(again, "/after") == ErrorCode::kOk);
    ensemble.pass(100ms);
    ensemble.restart(at);
    REQUIRE(ensemble.elect());
    CHECK(ensemble.same_state());
}

TEST_CASE("a member that has evicted its tree for a snapshot serves nothing, and its disk keeps the tree",
          "[core][ensemble][snapshot]") {
    auto options = patient_options();
    options.zab.window_bytes_max = 0;
    options.two_states_bytes_max = 0;
    options.zab.serves_read_only = true;
    options.hold_max = 500ms;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto at = ensemble.follower();
    const auto member = [&]() -> const core::Core& { return ensemble[at].core(); };
    auto& leader = ensemble[ensemble.leader()];
    const auto writer = leader.connect(40'000);
    REQUIRE(leader.create(writer, "/old") == ErrorCode::kOk);
    ensemble.pass(1s);
    ensemble.isolate(at);
    REQUIRE(leader.create(writer, "/new") == ErrorCode::kOk);
    REQUIRE(ensemble.await([&] { return member().inspect().status().state == core::ServerState::kReadOnly; }));
    leader.begin_log_at(leader.core().inspect().zxid_applied());
    const auto digest = member().inspect().status().digest;

    ensemble.cut_snapshots(true);
    ensemble.rejoin(at);
    REQUIRE(ensemble.await([&] { return member().inspect().residence() == core::Residence::kEvicted; }));
    CHECK(member().inspect().status().state != core::ServerState::kReadOnly);
    CHECK(member().inspect().status().digest == digest);
    CHECK(member().inspect().node("/old", {}).error == core::kTreeEvicted);
    CHECK_FALSE(member().inspect().unapplied_records());  // so nobody writes the files anew from memory

    ensemble.isolate(at);
    ensemble.cut_snapshots(false);
    ensemble.rejoin(at);
    ensemble.pass(5s);
    CHECK(member().inspect().residence() == core::Residence::kAbandoned);
    CHECK(member().inspect().status().state == core::ServerState::kLooking);

    ensemble[at].step(core::FlushImages{});
    ensemble.delay(ensemble.leader(), at, true);
    ensemble.restart(at);
    CHECK(member().inspect().status().digest == digest);
    ensemble.delay(ensemble.leader(), at, false);
    REQUIRE(ensemble.elect());
    CHECK(member().inspect().node("/new", {}).error == ErrorCode::kOk);
    CHECK(ensemble.same_state());
}
