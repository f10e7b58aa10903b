#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

namespace zabd::core::test {

TEST_CASE("a write of a session's former connection answers no request of its new one, even with the same xid",
          "[core][order]") {
    Server server;
    const auto former = server.connect();
    server.set_disk_syncs(false);
    server.ask(former, 1, wire::OpCode::kCreate, Server::create_request("/former"));
    const auto next = server.reattach(former);
    server.ask(next, 1, wire::OpCode::kCreate, Server::create_request("/next"));
    server.sync_disk();
    CHECK(server.pending(former) == 0);
    REQUIRE(server.pending(next) == 1);
    CHECK(server.next(next).as<wire::PathReply>().path == "/next");
}

TEST_CASE("a refusal keeps its place between a write and a read", "[core][order]") {
    auto options = default_options();
    options.sessions.may_create_ephemerals = false;
    Server server(options);
    const auto session = server.connect();
    server.set_disk_syncs(false);
    server.ask(session, 1, wire::OpCode::kCreate, Server::create_request("/a"));
    server.ask(session, 2, wire::OpCode::kCreate, Server::create_request("/b", wire::CreateMode::kEphemeral));
    server.ask(session, 3, wire::OpCode::kExists, wire::ReadRequest{"/a", false});
    CHECK(server.pending(session) == 0);
    server.sync_disk();
    for (const Xid xid : {1, 2, 3}) {
        const auto header = server.next(session).header;
        CHECK(header.xid == xid);
        CHECK(header.error == (xid == 2 ? wire::ErrorCode::kEphemeralOnLocalSession : wire::ErrorCode::kOk));
    }
}

}  // namespace zabd::core::test
