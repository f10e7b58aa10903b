#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

namespace zabd::core::test {

TEST_CASE("a connection leaves nothing behind but its session, whichever side ends it", "[core][connections]") {
    const bool by_server = GENERATE(false, true);
    Server server;
    const auto session = server.connect();
    server.ask(session, 1, wire::OpCode::kExists, wire::ReadRequest{"/w", true});
    server.set_disk_syncs(false);
    server.ask(session, 2, wire::OpCode::kCreate, Server::create_request("/a"));
    if (by_server) server.send(session.connection, "x");
    CHECK(server.closed(session) == by_server);
    CHECK(server.core().inspect().status().watches == (by_server ? 0U : 1U));

    server.disconnect(session.connection);
    const auto status = server.core().inspect().status();
    CHECK(status.connections + status.watches + status.outstanding == 0);
    CHECK(status.sessions == 1);
    CHECK(status.counters.connections_dropped == (by_server ? 0U : 1U));
}

}  // namespace zabd::core::test
