// Decides when the handshakes of one thread begin, so that a crowd of clients gets through.
//
// Why       If thousands begin at once, the first halves of their handshakes take longer than anybody waits. All time
//           out and come again, and none ever finishes.
// Places    Only kSlots handshakes are under way. One that stalls makes room after kSlotTimeout, and may still finish.
// Order     Newest first. The oldest client is the one most likely to leave before its handshake is over.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>

namespace zabd::tls {

class HandshakeQueue {
public:
    static constexpr std::size_t kSlots = 64;
    static constexpr std::chrono::milliseconds kSlotTimeout{500};
    using Ticket = std::uint64_t;  // never 0

    explicit HandshakeQueue(boost::asio::io_context& io) : io_(io) {}

    /// `begin` is called from the event loop when there is a place.
    Ticket enter(std::function<void()> begin);
    /// Frees the place, or ends the wait for one. Other tickets are ignored.
    void leave(Ticket ticket);

private:
    void admit();

    boost::asio::io_context& io_;
    Ticket ticket_last_ = 0;
    std::map<Ticket, std::function<void()>> waiting_;
    std::map<Ticket, boost::asio::steady_timer> slots_;
};

}  // namespace zabd::tls
