// Keeper's operations where the order of events decides. tests/e2e/test_keeper.py has their results case by case.
#include "wire/keeper.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

namespace zabd::core::test {
namespace {

using wire::ErrorCode;
using wire::OpCode;

TEST_CASE("removeRecursive sees the nodes that proposals in flight create and delete", "[core][keeper]") {
    Server server;
    const auto session = server.connect();
    for (const auto* path : {"/a", "/a/gone", "/a/again", "/a/again/old", "/ab"})
        REQUIRE(server.create(session, path) == ErrorCode::kOk);
    server.set_disk_syncs(false);
    Xid xid = 10;
    for (const auto* path : {"/a/gone", "/a/again/old", "/a/again"})
        server.ask(session, ++xid, OpCode::kDelete, wire::VersionedRequest{path});
    for (const auto* path : {"/a/again", "/a/again/new", "/a/again/new/deep", "/ab/other"})
        server.ask(session, ++xid, OpCode::kCreate, Server::create_request(path));
    server.ask(session, 1, OpCode::kRemoveRecursive, wire::RemoveRecursiveRequest{"/a", 3});
    server.ask(session, 2, OpCode::kRemoveRecursive, wire::RemoveRecursiveRequest{"/a", 4});
    server.set_disk_syncs(true);

    for (; xid != 10; --xid) REQUIRE(server.next(session).header.error == ErrorCode::kOk);
    CHECK(server.next(session).header.error == ErrorCode::kNotEmpty);
    CHECK(server.next(session).header.error == ErrorCode::kOk);
    CHECK_FALSE(server.data_of(session, "/a"));
    CHECK(server.data_of(session, "/ab/other"));
    CHECK(server.hits(Limit::kSubtreeSize) == 0);
    server.core().check_invariants();
}

TEST_CASE("checkStat compares with the stat that the proposals in flight will leave", "[core][keeper]") {
    const auto change = [](Server& server, const Server::Session& session, int changes) {
        const auto ask = [&](OpCode op, const auto& record) {
            if (changes-- <= 0) return;
            server.advance(Millis(7));
            server.ask(session, 1, op, record);
        };
        ask(OpCode::kCreate, Server::create_request("/a", {}, "one"));
        ask(OpCode::kSetData, wire::SetDataRequest{"/a", "three"});
        ask(OpCode::kCreate, Server::create_request("/a/b"));
        ask(OpCode::kSetAcl, wire::SetAclRequest{"/a", Server::create_request("").acl});
        ask(OpCode::kDelete, wire::VersionedRequest{"/a/b"});
    };
    const int changes = GENERATE(range(1, 6));
    const auto last_reply = [&](Server& server, const Server::Session& session) {
        for (int n = 0; n < changes; ++n) REQUIRE(server.next(session).header.error == ErrorCode::kOk);
        return server.next(session);
    };
    Server twin;
    const auto reader = twin.connect();
    change(twin, reader, changes);
    twin.ask(reader, 2, OpCode::kExists, wire::ReadRequest{"/a"});
    const auto stat = last_reply(twin, reader).as<wire::StatReply>().stat;

    Server server;
    const auto session = server.connect();
    server.set_disk_syncs(false);
    change(server, session, changes);
    server.ask(session, 2, OpCode::kCheckStat, wire::CheckStatRequest{"/a", -1, stat});
    server.set_disk_syncs(true);
    CHECK(last_reply(server, session).header.error == ErrorCode::kOk);
}

// A reconfig can hand leadership to a member with which a follower has never exchanged a notification.
TEST_CASE("writes do not wait for the first reports between a follower and its leader", "[core][keeper]") {
    Ensemble ensemble(3, default_options(), {}, Ensemble::Reports::kAreLost);
    REQUIRE(ensemble.elect());
    auto& follower = ensemble[ensemble.follower()];
    const auto session = follower.connect();
    const auto create = wire::encoded(Server::create_request("/keeper"));
    const auto request = GENERATE_COPY(wire::encoded(wire::RequestHeader{1, OpCode::kCreateIfNotExists}) + create,
                                       wire::encoded(wire::RequestHeader{1, OpCode::kMulti}) +
                                           wire::encoded(wire::MultiHeader{OpCode::kCreateIfNotExists}) + create +
                                           wire::encoded(wire::kMultiEnd));
    follower.send(session.connection, request);
    REQUIRE(ensemble.await([&] { return follower.pending(session) == 1; }));
    CHECK(follower.next(session).header.error == ErrorCode::kOk);
    CHECK(follower.data_of(session, "/keeper"));
}

}  // namespace
}  // namespace zabd::core::test
