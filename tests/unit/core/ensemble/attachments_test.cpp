// Z-66: a session belongs to its newest connection, whatever older ones still hold or receive.
#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

namespace zabd::core::test {
namespace {

using namespace std::chrono_literals;
using wire::ErrorCode;
using wire::OpCode;

void ask_set(Server& server, const Server::Session& session, Xid xid, std::string_view data) {
    server.ask(session, xid, OpCode::kSetData, wire::SetDataRequest{"/x", data, -1});
}

TEST_CASE("Z-66: a member that comes back sends no write of a session that has moved", "[core][ensemble][session]") {
    const bool moves_to_leader = GENERATE(false, true);
    const bool leader_changes = GENERATE(false, true);
    CAPTURE(moves_to_leader, leader_changes);
    auto options = default_options();
    options.hold_max = 30s;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    auto& old = ensemble[at];
    auto& other = ensemble[moves_to_leader ? lead : ensemble.follower(at)];
    const auto first = old.connect(40'000);
    const auto stays = old.connect(40'000);
    REQUIRE(old.create(first, "/x", {}, "first") == ErrorCode::kOk);

    ensemble.delay(at, lead, true);
    ask_set(old, first, 2, "old");
    ensemble.isolate(at);
    ensemble.delay(at, lead, false);
    const auto second = other.reattach(first);
    REQUIRE(second.id == first.id);
    if (leader_changes) ensemble[lead].step(StepDown{});
    REQUIRE(ensemble.elect());
    REQUIRE((ensemble.leader() != lead) == leader_changes);
    CHECK(other.data_of(second, "/x") == "first");  // so the client takes its write for lost

    ensemble.rejoin(at);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);
    CHECK(old.closed(first));
    REQUIRE_FALSE(other.closed(second));
    CHECK(other.data_of(second, "/x") == "first");
    CHECK(old.create(stays, "/y") == ErrorCode::kOk);
}

TEST_CASE("Z-66: a client that returns to a member ends its old connection there at once",
          "[core][ensemble][session]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    const auto first = ensemble[at].connect();
    REQUIRE(ensemble[at].create(first, "/x") == ErrorCode::kOk);
    ensemble.delay(lead, at, true);
    const auto second = ensemble[at].reattach(first);
    CHECK(second.id == SessionId::kNone);  // not answered yet
    CHECK(ensemble[at].closed(first));
    ensemble.delay(lead, at, false);
    CHECK(ensemble[at].connect_reply(second.connection)->session == first.id);
}

TEST_CASE("Z-66: a local client reconnects without a record, and after its earlier writes",
          "[core][ensemble][session]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    auto& member = ensemble[GENERATE(false, true) ? ensemble.leader() : ensemble.follower()];
    member.open_locally();
    const auto first = member.connect();
    const auto observer = member.connect();
    REQUIRE(member.create(first, "/x", {}, "first") == ErrorCode::kOk);
    const auto before = member.core().inspect().zxid_applied();

    for (const int number : {1, 2, 3}) ensemble[number].set_disk_syncs(false);
    ask_set(member, first, 2, "in flight");
    auto second = member.reattach(first);
    CHECK(second.id == SessionId::kNone);  // not answered yet
    for (const int number : {1, 2, 3}) ensemble[number].set_disk_syncs(true);
    const auto reply = member.connect_reply(second.connection);
    REQUIRE(reply);
    CHECK(reply->session == first.id);
    CHECK(member.data_of(observer, "/x") == "in flight");
    CHECK(member.core().inspect().zxid_applied().value == before.value + 1);
}

TEST_CASE("Z-66: a local client gets no session that has moved, until a record moves it back",
          "[core][ensemble][session]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    ensemble[at].open_locally();
    const auto first = ensemble[at].connect();

    ensemble.delay(lead, at, true);
    const auto moved = ensemble[lead].reattach(first);
    REQUIRE(moved.id == first.id);
    const auto unaware = ensemble[at].reattach(first);
    ensemble.delay(lead, at, false);
    CHECK(ensemble[at].closed(unaware));
    CHECK_FALSE(ensemble[at].connect_reply(unaware.connection));
    CHECK_FALSE(ensemble[lead].closed(moved));

    CHECK(ensemble[at].reattach(first).id == first.id);
    CHECK(ensemble[lead].closed(moved));
}

TEST_CASE("Z-66: a read after a reconnect sees the write that was lost before it", "[core][session]") {
    Server server;
    const auto first = server.connect();
    REQUIRE(server.create(first, "/x", {}, "first") == ErrorCode::kOk);
    server.set_disk_syncs(false);
    ask_set(server, first, 2, "lost");
    const auto second = server.reattach(first);
    REQUIRE(second.id == first.id);
    server.ask(second, 3, OpCode::kGetData, wire::ReadRequest{"/x", false});
    CHECK(server.pending(second) == 0);
    server.set_disk_syncs(true);
    CHECK(server.next(second).as<wire::DataReply>().data == "lost");
}

TEST_CASE("a reconnect that the leader has no room to record is closed, not expired", "[core][ensemble][session]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    auto& leader = ensemble[ensemble.leader()];
    auto& follower = ensemble[ensemble.follower()];
    const auto first = leader.connect();
    leader.set_log_space(0);
    const auto refused = follower.reattach(first);
    CHECK(follower.closed(refused));
    CHECK(follower.pending(refused) == 0);
    CHECK_FALSE(leader.closed(first));
    leader.set_log_space(kUnlimitedSpace);
    CHECK(follower.reattach(first).id == first.id);
}

TEST_CASE("Z-66: on full disks reconnects take no space, and old writes still stay behind",
          "[core][ensemble][session]") {
    const bool leader_changes = GENERATE(false, true);
    CAPTURE(leader_changes);
    auto options = default_options();
    options.hold_max = 30s;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    auto session = ensemble[ensemble.leader()].connect(40'000);
    REQUIRE(ensemble[ensemble.leader()].create(session, "/x", {}, "first") == ErrorCode::kOk);
    const auto set_space = [&](std::uint64_t bytes) {
        for (const auto id : {1, 2, 3}) {
            ensemble[id].step(DiskFull{bytes != kUnlimitedSpace});
            ensemble[id].set_log_space(bytes);
        }
    };
    set_space(options.log_reserve_bytes / 8);
    ensemble.pass(1s);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    const auto zxid = ensemble[lead].core().inspect().status().zxid_proposed;
    for (const auto id : {at, lead, ensemble.follower(at), lead, at}) {
        const auto again = ensemble[id].reattach(session);
        REQUIRE(again.id == session.id);
        session = again;
        CHECK(ensemble[id].data_of(session, "/x") == "first");
    }
    CHECK(ensemble[lead].core().inspect().status().zxid_proposed == zxid);

    set_space(kUnlimitedSpace);
    auto& other = ensemble[ensemble.follower(at)];
    ensemble.delay(at, lead, true);
    ask_set(ensemble[at], session, 2, "old");
    const auto second = other.reattach(session);
    REQUIRE(second.id == session.id);
    if (leader_changes) {
        ensemble.isolate(at);
        ensemble[lead].step(StepDown{});
        REQUIRE(ensemble.elect());
        ensemble.rejoin(at);
    }
    ensemble.delay(at, lead, false);
    REQUIRE(ensemble.elect());
    ensemble.pass(100ms);
    CHECK(ensemble[at].closed(session));
    CHECK(other.data_of(other.reattach(second), "/x") == "first");
}

TEST_CASE("a longer patience with silent members does not lengthen a lease", "[core][ensemble][session]") {
    auto options = default_options();
    options.zab.silence = 10s;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto at = ensemble.follower();
    const auto session = ensemble[at].connect(4000);
    ensemble.pass(500ms);
    ensemble.delay(ensemble.leader(), at, true);
    ensemble.pass(1200ms);
    ensemble[at].ask(session, 1, OpCode::kExists, wire::ReadRequest{"/", false});
    CHECK(ensemble[at].pending(session) == 0);
    ensemble.pass(1s);
    CHECK(ensemble[at].closed(session));
}

TEST_CASE("Z-84: a write after which the link breaks each time costs only its client", "[core][ensemble][failover]") {
    auto options = default_options();
    options.packet_bytes_max = 1000;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader();
    const auto at = ensemble.follower();
    auto& follower = ensemble[at];
    const auto careless = follower.connect(), other = follower.connect();
    const auto lookings = follower.core().inspect().status().counters.lookings;
    ensemble.delay(at, lead, true);
    follower.ask(careless, 1, OpCode::kCreate, Server::create_request("/large", {}, std::string(2000, 'x')));
    follower.ask(other, 1, OpCode::kCreate, Server::create_request("/small"));
    ensemble.delay(at, lead, false);
    ensemble.pass(1s);
    CHECK(follower.closed(careless));
    CHECK(follower.core().inspect().status().counters.lookings - lookings == options.sends_max);
    REQUIRE_FALSE(follower.closed(other));
    CHECK(follower.next(other).header.error == ErrorCode::kOk);
}

}  // namespace
}  // namespace zabd::core::test
