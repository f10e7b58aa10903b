#include "net/tls/handshake_queue.hpp"

#include "tests/catch.hpp"

#include <vector>

namespace zabd::tls {

TEST_CASE("of a crowd only some begin, then the newest, and stalled ones keep nobody out", "[tls]") {
    constexpr auto kSlots = HandshakeQueue::kSlots;
    boost::asio::io_context io;
    HandshakeQueue queue(io);
    std::vector<HandshakeQueue::Ticket> tickets(kSlots + 4);
    std::vector<std::size_t> begun;
    for (std::size_t n = 0; n < tickets.size(); ++n) tickets[n] = queue.enter([&, n] { begun.push_back(n); });
    queue.leave(tickets[kSlots + 1]);  // while it waits
    queue.leave(tickets[0]);
    io.run();

    REQUIRE(begun.size() == kSlots + 3);
    CHECK(std::vector(begun.end() - 4, begun.end()) == std::vector{kSlots - 1, kSlots + 3, kSlots + 2, kSlots});
}

}  // namespace zabd::tls
