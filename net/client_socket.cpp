#include "net/client_socket.hpp"

#include <boost/asio/error.hpp>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>

namespace zabd::net {
namespace {

std::size_t transferred(ssize_t result, boost::system::error_code& error) {
    if (result >= 0) return static_cast<std::size_t>(result);
    error.assign(errno, boost::system::system_category());
    return 0;
}

}  // namespace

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

std::size_t ClientSocket::read_some(std::span<char> buffer, ErrorCode& error) {
    if (tls_) return tls_->read_some(buffer, error);
    const auto size = ::recv(descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size == 0) error = boost::asio::error::eof;
    return transferred(size, error);
}

std::size_t ClientSocket::write_some(std::string_view bytes, ErrorCode& error) {
    if (tls_) return tls_->write_some(bytes, error);
    return transferred(::send(descriptor(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL), error);
}

bool ClientSocket::finish_sending() {
    if (tls_) tls_->finish();
    return ::shutdown(descriptor(), SHUT_WR) == 0;
}

void ClientSocket::close() {
    (void)watch(events_, false);  // a handshake or a successor may keep the socket open, and so in the set
    socket_ = {};
}

}  // namespace zabd::net
