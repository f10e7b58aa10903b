#include "net/tls/handshake_queue.hpp"

#include <boost/asio/post.hpp>

#include <iterator>
#include <utility>

namespace zabd::tls {

HandshakeQueue::Ticket HandshakeQueue::enter(std::function<void()> begin) {
    waiting_.emplace(++ticket_last_, std::move(begin));
    admit();
    return ticket_last_;
}

void HandshakeQueue::leave(Ticket ticket) {
    waiting_.erase(ticket);
    slots_.erase(ticket);
    admit();
}

void HandshakeQueue::admit() {
    if (waiting_.empty() || slots_.size() == kSlots) return;
    const auto newest = waiting_.extract(std::prev(waiting_.end()));
    auto& timer = slots_.try_emplace(newest.key(), io_, kSlotTimeout).first->second;
    timer.async_wait([this, ticket = newest.key()](const boost::system::error_code& error) {
        if (!error) leave(ticket);
    });
    boost::asio::post(io_, std::move(newest.mapped()));
}

}  // namespace zabd::tls
