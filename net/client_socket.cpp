#include "net/client_socket.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>

namespace zabd::net {

ClientSocket::ClientSocket(Descriptor socket, bool keep_alive, int epoll, void* owner)
    : socket_(std::move(socket)), owner_(owner), epoll_(epoll) {
    const int on = 1;
    ::setsockopt(descriptor(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (keep_alive) ::setsockopt(descriptor(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

bool ClientSocket::watch(std::uint32_t event, bool on) {
    const auto wanted = on ? events_ | event : events_ & ~event;
    if (wanted == events_) return true;
    epoll_event entry{.events = wanted, .data{.ptr = owner_}};
    const int operation = events_ == 0 ? EPOLL_CTL_ADD : wanted == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
    if (::epoll_ctl(epoll_, operation, descriptor(), &entry) != 0) return false;
    events_ = wanted;
    return true;
}

std::size_t ClientSocket::write_some(std::string_view bytes, ErrorCode& error) {
    if (tls_) return tls_->write_some(bytes, error);
    const auto size = ::send(descriptor(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (size >= 0) return static_cast<std::size_t>(size);
    error.assign(errno, boost::system::system_category());
    return 0;
}

bool ClientSocket::finish_sending() {
    if (tls_) tls_->finish();
    return ::shutdown(descriptor(), SHUT_WR) == 0;
}

Descriptor ClientSocket::release() {
    (void)watch(events_, false);  // a handshake or a successor may keep the socket open, and so in the set
    return std::move(socket_);
}

}  // namespace zabd::net
