#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"
#include "tests/unit/core/server.hpp"

#include <string>

namespace zabd::core::test {

TEST_CASE("held frames are executed in order, and only a ping overtakes them", "[core][order]") {
    auto options = default_options();
    options.large_answer_bytes = 1000;
    Server server(options);
    const auto session = server.connect();
    REQUIRE(server.create(session, "/large", {}, std::string(2000, 'x')) == wire::ErrorCode::kOk);
    server.step(SendBuffersFull{true});
    server.ask(session, 1, wire::OpCode::kGetData, wire::ReadRequest{"/large", false});
    server.ask(session, 2, wire::OpCode::kCreate, Server::create_request("/a"));
    server.ask(session, wire::kXidPing, wire::OpCode::kPing);
    REQUIRE(server.pending(session) == 1);
    CHECK(server.core().inspect().outstanding() == 2);

    server.step(SendBuffersFull{false});
    for (const Xid xid : {wire::kXidPing, 1, 2}) CHECK(server.next(session).header.xid == xid);
}

TEST_CASE("a ping that has waited for the lease still overtakes held frames", "[core][order][lease]") {
    auto options = default_options();
    options.large_answer_bytes = 1000;
    options.zab.silence = Millis(10'000);
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto lead = ensemble.leader(), at = ensemble.follower();
    auto& follower = ensemble[at];
    const auto session = follower.connect(4000);
    REQUIRE(follower.create(session, "/large", {}, std::string(2000, 'x')) == wire::ErrorCode::kOk);
    follower.step(SendBuffersFull{true});
    follower.ask(session, 1, wire::OpCode::kGetData, wire::ReadRequest{"/large", false});
    ensemble.delay(lead, at, true);
    ensemble.pass(Millis(1100));
    for (const Xid xid : {2, 3}) {
        follower.ask(session, wire::kXidPing, wire::OpCode::kPing);
        follower.ask(session, xid, wire::OpCode::kExists, wire::ReadRequest{"/", false});
    }
    CHECK(follower.pending(session) == 0);

    ensemble.delay(lead, at, false);
    REQUIRE(ensemble.await([&] { return follower.pending(session) == 2; }, Millis(1000)));
    follower.core().check_invariants();
    follower.step(SendBuffersFull{false});
    for (const Xid xid : {wire::kXidPing, wire::kXidPing, 1, 2, 3}) CHECK(follower.next(session).header.xid == xid);
}

TEST_CASE("a ping that has waited for its send buffer still overtakes held frames", "[core][order]") {
    auto options = default_options();
    options.large_answer_bytes = 1000;
    options.send_buffer_bytes = 1500;
    Server server(options);
    const auto session = server.connect();
    REQUIRE(server.create(session, "/large", {}, std::string(2000, 'x')) == wire::ErrorCode::kOk);
    server.set_reads(session, false);
    for (const Xid xid : {1, 2}) server.ask(session, xid, wire::OpCode::kGetData, wire::ReadRequest{"/large", false});
    server.ask(session, wire::kXidPing, wire::OpCode::kPing);
    REQUIRE(server.pending(session) == 1);

    server.step(SendBuffersFull{true});
    server.set_reads(session, true);
    REQUIRE(server.pending(session) == 2);
    server.step(SendBuffersFull{false});
    for (const Xid xid : {1, wire::kXidPing, 2}) CHECK(server.next(session).header.xid == xid);
}

TEST_CASE("a held ping of a client that has fallen silent waits for the leader's word", "[core][order][lease]") {
    auto options = default_options();
    options.large_answer_bytes = 1000;
    options.send_buffer_bytes = 1500;
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    auto& follower = ensemble[ensemble.follower()];
    const auto session = follower.connect(4000);
    REQUIRE(follower.create(session, "/large", {}, std::string(2000, 'x')) == wire::ErrorCode::kOk);
    follower.set_reads(session, false);
    for (const Xid xid : {1, 2}) follower.ask(session, xid, wire::OpCode::kGetData, wire::ReadRequest{"/large", false});
    follower.ask(session, wire::kXidPing, wire::OpCode::kPing);
    ensemble.pass(Millis(2100));
    follower.step(SendBuffersFull{true});
    follower.set_reads(session, true);
    CHECK(follower.pending(session) == 1);

    follower.ask(session, wire::kXidPing, wire::OpCode::kPing);
    CHECK(ensemble.await([&] { return follower.pending(session) == 3; }, Millis(1000)));
}

}  // namespace zabd::core::test
