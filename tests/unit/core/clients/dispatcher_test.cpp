#include "tests/catch.hpp"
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

}  // namespace zabd::core::test
