#include "tests/catch.hpp"
#include "tls/handshake_queue.hpp"

#include <vector>

namespace zabd::tls {

TEST_CASE("of a crowd only some begin, then the newest, and stalled ones keep nobody out", "[tls]") {
    constexpr auto kPlaces = HandshakeQueue::kPlaces;
    boost::asio::io_context io;
    HandshakeQueue queue(io);
    std::vector<HandshakeQueue::Ticket> tickets(kPlaces + 4);
    std::vector<std::size_t> begun;
    for (std::size_t n = 0; n < tickets.size(); ++n) tickets[n] = queue.enter([&, n] { begun.push_back(n); });
    queue.leave(tickets[kPlaces + 1]);  // while it waits
    queue.leave(tickets[0]);
    io.run();

    REQUIRE(begun.size() == kPlaces + 3);
    CHECK(std::vector(begun.end() - 4, begun.end()) == std::vector{kPlaces - 1, kPlaces + 3, kPlaces + 2, kPlaces});
}

}  // namespace zabd::tls
