#include "net/listening_sockets.hpp"

#include "base/host_port.hpp"
#include "net/dns/lookup.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <expected>
#include <system_error>
#include <utility>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr std::chrono::seconds kOwnNameTimeout{30};  // the resolver gives each of three name servers 5 s, twice
constexpr int kFreePortAttempts = 16;

std::string cannot_listen(const std::string& host, std::uint16_t port, const std::string& reason) {
    return "cannot listen on " + (host.empty() ? "*" : host) + ":" + std::to_string(port) + ": " + reason;
}

dns::Answer addresses_to_bind(const std::string& host) {
    if (wire::is_wildcard(host)) return {.addresses = {asio::ip::address_v6::any(), asio::ip::address_v4::any()}};
    return dns::Lookup(host, kOwnNameTimeout).wait();
}

tcp::endpoint bound_endpoint(const Descriptor& socket) {
    tcp::endpoint own;
    auto size = static_cast<socklen_t>(own.capacity());
    ::getsockname(socket.get(), own.data(), &size);
    return own;
}

/// The error is an errno, here and below.
std::expected<Descriptor, int> bind_one(const tcp::endpoint& endpoint) {
    // Asio does not set close-on-exec, so child processes would inherit its socket and keep the port open.
    Descriptor socket(::socket(endpoint.protocol().family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const auto set = [&](int level, int option, int value) {
        return ::setsockopt(socket.get(), level, option, &value, sizeof value) == 0;
    };
    if (socket.valid() && set(SOL_SOCKET, SO_REUSEADDR, 1) &&
        (endpoint.address().is_v4() || set(IPPROTO_IPV6, IPV6_V6ONLY, 0)) &&
        ::bind(socket.get(), endpoint.data(), static_cast<socklen_t>(endpoint.size())) == 0)
        return socket;
    return std::unexpected(errno);
}

std::expected<ListeningSockets, int> bind_each(const dns::Addresses& addresses, std::uint16_t port) {
    ListeningSockets sockets;
    int error = 0;
    for (const auto& address : addresses) {
        auto socket = bind_one({address, port});
        if (!socket) {
            error = socket.error();
            if (error == EADDRINUSE || error == EMFILE || error == ENFILE) return std::unexpected(error);
            continue;
        }
        port = bound_endpoint(*socket).port();
        sockets.push_back(std::move(*socket));
        if (address.is_unspecified()) break;  // it covers the others
    }
    if (sockets.empty()) return std::unexpected(error);
    return sockets;
}

std::expected<ListeningSockets, ListenCheck> bind_host(const std::string& host, const dns::Answer& answer,
                                                       std::uint16_t port) {
    if (answer.addresses.empty())
        return std::unexpected(ListenCheck{.name_fails = true, .error = cannot_listen(host, port, answer.message())});
    for (int attempt = 1;; ++attempt) {
        auto sockets = bind_each(answer.addresses, port);
        if (sockets) return std::move(*sockets);
        const int error = sockets.error();
        if (port == 0 && error == EADDRINUSE && attempt < kFreePortAttempts) continue;
        return std::unexpected(ListenCheck{.in_use = error == EADDRINUSE,
                                           .name_fails = error == EADDRNOTAVAIL && is_host_name(host),
                                           .error = cannot_listen(host, port, std::system_category().message(error))});
    }
}

}  // namespace

Result<ListeningSockets> listen_on(const std::string& host, std::uint16_t port, int backlog) {
    return listen_on(host, addresses_to_bind(host), port, backlog);
}

Result<ListeningSockets> listen_on(const std::string& host, const dns::Answer& answer, std::uint16_t port,
                                   int backlog) {
    auto sockets = bind_host(host, answer, port);
    if (!sockets) return failure(sockets.error().in_use ? ErrorKind::kInUse : ErrorKind::kIo, sockets.error().error);
    for (const auto& socket : *sockets)
        if (!start_listening(socket, backlog))
            return failure(ErrorKind::kIo, cannot_listen(host, port, std::system_category().message(errno)));
    return std::move(*sockets);
}

Result<Descriptor> listen_like(const Descriptor& model, std::uint16_t port, int backlog) {
    const auto address = bound_endpoint(model).address();
    auto sockets = ZABD_TRY(listen_on(address.is_unspecified() ? "" : address.to_string(), port, backlog));
    return std::move(sockets.front());
}

bool start_listening(const Descriptor& socket, int backlog) {
    return ::listen(socket.get(), backlog < 0 ? SOMAXCONN : backlog) == 0;
}

ListeningSockets no_port() {
    ListeningSockets sockets;
    if (!sockets.emplace_back(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)).valid()) sockets.clear();
    return sockets;
}

ListenCheck check_listening(const std::string& host, std::uint16_t port) {
    const auto sockets = bind_host(host, addresses_to_bind(host), port);
    return sockets ? ListenCheck() : sockets.error();
}

}  // namespace zabd::net
