#include "net/client_socket.hpp"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace zabd::net {

ClientSocket::ClientSocket(Descriptor socket, bool keep_alive, int epoll, ConnectionId id)
    : socket_(std::move(socket)), stream_(descriptor()), id_(id), epoll_(epoll) {
    const int on = 1;
    if (keep_alive) ::setsockopt(descriptor(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

bool ClientSocket::watch(std::uint32_t events) {
    const auto wanted = events_ | events | EPOLLET;
    if (wanted == events_) return true;
    epoll_event entry{.events = wanted, .data{.u64 = std::to_underlying(id_)}};
    const int operation = events_ == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    if (::epoll_ctl(epoll_, operation, descriptor(), &entry) != 0) return false;
    events_ = wanted;
    return true;
}

Descriptor ClientSocket::release() {
    // A handshake or a successor may keep the socket open, and so in the set.
    if (std::exchange(events_, 0) != 0) ::epoll_ctl(epoll_, EPOLL_CTL_DEL, descriptor(), nullptr);
    stream_.detach();
    return std::move(socket_);
}

}  // namespace zabd::net
