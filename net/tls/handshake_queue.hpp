// Limits the concurrent handshakes of one thread, so that a reconnect storm makes progress.
//
// Why       If thousands of handshakes begin at once, their first halves alone exceed the clients' timeout. All clients
//           then retry, and none ever finishes.
// Order     LIFO, because the oldest client is the most likely to disconnect before its handshake ends.
//
// At most kSlots handshakes are in progress. A stalled one loses its slot after kSlotTimeout, but may still finish.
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

    /// `begin` is called from the event loop when a slot is free.
    Ticket enter(std::function<void()> begin);
    /// Frees the slot, or cancels the wait for one. Unknown tickets are ignored.
    void leave(Ticket ticket);

private:
    void admit();

    boost::asio::io_context& io_;
    Ticket ticket_last_ = 0;
    std::map<Ticket, std::function<void()>> waiting_;
    std::map<Ticket, boost::asio::steady_timer> slots_;
};

}  // namespace zabd::tls
