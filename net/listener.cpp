#include "net/listener.hpp"

#include "base/host_port.hpp"
#include "net/listen_check.hpp"
#include "wire/server_lines.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <utility>
#include <vector>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr std::chrono::milliseconds kExhaustedPause{100};  // pause after running out of file descriptors
constexpr std::chrono::seconds kNamePause{1};              // between two look-ups of our own name
constexpr int kAcceptsPerTurnMax = 64;                     // so that other sockets are served in between

/// Whether a host name may lead to an address of this machine later.
bool is_name_error(const std::string& address, const error_code& error) {
    if (address.empty() || is_ip_address(address)) return false;
    return error == boost::system::errc::address_not_available ||
           error.category() == asio::error::get_netdb_category() ||
           error.category() == asio::error::get_addrinfo_category();
}

std::string cannot_listen(const std::string& address, std::uint16_t port, const std::string& reason) {
    return "cannot listen on " + (address.empty() ? "*" : address) + ":" + std::to_string(port) + ": " + reason;
}

std::vector<tcp::endpoint> endpoints_of(asio::io_context& io, const std::string& address, std::uint16_t port,
                                        error_code& error) {
    if (wire::is_wildcard(address)) return {{asio::ip::address_v6::any(), port}, {asio::ip::address_v4::any(), port}};
    std::vector<tcp::endpoint> endpoints;
    tcp::resolver resolver{io};
    for (const auto& entry : resolver.resolve(address, std::to_string(port), error)) {
        endpoints.push_back(entry.endpoint());
    }
    return endpoints;
}

void bind(tcp::acceptor& acceptor, const tcp::endpoint& endpoint, error_code& error) {
    if (acceptor.is_open()) acceptor.close(error);
    // Not by Asio: every program that this process begins would inherit the socket, and keep the port.
    const int descriptor = ::socket(endpoint.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return error.assign(errno, boost::system::system_category());
    acceptor.assign(endpoint.protocol(), descriptor, error);
    if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error && endpoint.address().is_v6()) acceptor.set_option(asio::ip::v6_only(false), error);
    if (!error) acceptor.bind(endpoint, error);
}

int backlog_or_most(int backlog) { return backlog < 0 ? int{tcp::acceptor::max_listen_connections} : backlog; }

void bind_and_listen(tcp::acceptor& acceptor, const tcp::endpoint& endpoint, int backlog, error_code& error) {
    bind(acceptor, endpoint, error);
    if (!error) acceptor.listen(backlog_or_most(backlog), error);
    if (!error) acceptor.non_blocking(true, error);
}

int open_spare() { return ::open("/dev/null", O_RDONLY | O_CLOEXEC); }

Accepted describe(int descriptor, const tcp::endpoint& peer) {
    auto address = peer.address();
    if (address.is_v6()) {
        auto v6 = address.to_v6();
        v6.scope_id(0);
        address = v6.is_v4_mapped() ? asio::ip::address{asio::ip::make_address_v4(asio::ip::v4_mapped, v6)}
                                    : asio::ip::address{v6};
    }
    return {.descriptor = descriptor,
            .ipv6 = peer.protocol() == tcp::v6(),
            .address = address.to_string(),
            .port = peer.port()};
}

}  // namespace

LocalEnd local_end_of(const Descriptor& socket) {
    tcp::endpoint own;
    auto size = static_cast<socklen_t>(own.capacity());
    ::getsockname(socket.get(), own.data(), &size);
    auto described = describe(socket.get(), own);
    return {std::move(described.address), described.port};
}

struct Listener::Impl : std::enable_shared_from_this<Impl> {
    Impl(asio::io_context& io, OnAccept handler)
        : acceptor(io), pause_timer(io), resolver(io), on_accept(std::move(handler)) {}
    ~Impl() {
        if (spare >= 0) ::close(spare);
    }

    error_code listen_on(const std::vector<tcp::endpoint>& endpoints) {
        error_code error;
        for (const auto& endpoint : endpoints) {
            bind_and_listen(acceptor, endpoint, backlog, error);
            if (!error || error == asio::error::address_in_use) break;
        }
        if (!error) listens = true, wait();
        return error;
    }

    void look_up() {
        looking_up = true;
        pause_timer.expires_after(kNamePause);
        pause_timer.async_wait([self = shared_from_this()](const error_code& answered) {
            if (!answered && self->looking_up)
                self->obstacle = cannot_listen(self->address, self->port, "the name server does not answer");
        });
        resolver.async_resolve(address, std::to_string(port),
                               [self = shared_from_this()](const error_code& error, const auto& entries) {
                                   self->pause_timer.cancel();
                                   if (!self->stopped) self->on_resolved(error, entries);
                               });
    }

    void on_resolved(error_code error, const tcp::resolver::results_type& entries) {
        looking_up = false;
        if (!error) error = listen_on({entries.begin(), entries.end()});
        obstacle = error ? cannot_listen(address, port, error.message()) : std::string();
        if (!error) return;
        pause_timer.expires_after(kNamePause);
        pause_timer.async_wait([self = shared_from_this()](const error_code& cancelled) {
            if (!cancelled && !self->stopped) self->look_up();
        });
    }

    void wait() {
        acceptor.async_wait(tcp::acceptor::wait_read, [self = shared_from_this()](const error_code& error) {
            if (!error) self->accept_waiting();
        });
    }

    void accept_waiting() {
        for (int i = 0; i < kAcceptsPerTurnMax; ++i) {
            const auto outcome = accept_one();
            if (outcome == Outcome::kNoneWaiting) break;
            if (outcome == Outcome::kExhausted) return close_one_and_pause();
        }
        if (acceptor.is_open()) wait();
    }

    enum class Outcome { kAccepted, kNoneWaiting, kExhausted };
    Outcome accept_one() {
        if (!acceptor.is_open()) return Outcome::kNoneWaiting;  // closed by on_accept
        tcp::endpoint peer;
        auto size = static_cast<socklen_t>(peer.capacity());
        const int descriptor = ::accept4(acceptor.native_handle(), peer.data(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (descriptor >= 0) {
            peer.resize(size);
            on_accept(describe(descriptor, peer));
            return Outcome::kAccepted;
        }
        const bool exhausted = errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
        return exhausted ? Outcome::kExhausted : Outcome::kNoneWaiting;
    }

    void close_one_and_pause() {
        if (spare >= 0) {
            ::close(spare);
            const int descriptor = ::accept4(acceptor.native_handle(), nullptr, nullptr, SOCK_CLOEXEC);
            if (descriptor >= 0) ::close(descriptor);
        }
        spare = open_spare();
        pause_timer.expires_after(kExhaustedPause);
        pause_timer.async_wait([self = shared_from_this()](const error_code& error) {
            if (!error && self->acceptor.is_open()) self->wait();
        });
    }

    tcp::acceptor acceptor;
    asio::steady_timer pause_timer;
    tcp::resolver resolver;
    OnAccept on_accept;
    std::string address;
    std::uint16_t port = 0;
    int backlog = -1;
    std::string obstacle;
    bool looking_up = false;
    bool listens = false;
    bool stopped = false;
    int spare = open_spare();
};

Listener::Listener(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Listener::~Listener() {
    error_code ignored;
    impl_->stopped = true;
    impl_->acceptor.close(ignored);
    impl_->pause_timer.cancel();
    impl_->resolver.cancel();
}

Result<std::unique_ptr<Listener>> Listener::open(asio::io_context& io, const std::string& address, std::uint16_t port,
                                                 int backlog, OnAccept on_accept) {
    auto impl = std::make_shared<Impl>(io, std::move(on_accept));
    impl->backlog = backlog;
    error_code error;
    const auto endpoints = endpoints_of(io, address, port, error);
    if (!error) error = impl->listen_on(endpoints);
    if (error) return failure(ErrorKind::kIo, cannot_listen(address, port, error.message()));
    return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

Result<std::unique_ptr<Listener>> Listener::open_patiently(asio::io_context& io, const std::string& address,
                                                           std::uint16_t port, int backlog, OnAccept on_accept) {
    if (address.empty() || is_ip_address(address)) return open(io, address, port, backlog, std::move(on_accept));
    auto impl = std::make_shared<Impl>(io, std::move(on_accept));
    impl->address = address;
    impl->port = port;
    impl->backlog = backlog;
    impl->look_up();
    return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

std::unique_ptr<Listener> Listener::go_on(asio::io_context& io, Descriptor listening, int backlog, OnAccept on_accept) {
    auto impl = std::make_shared<Impl>(io, std::move(on_accept));
    ::listen(listening.get(), backlog_or_most(backlog));
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    ::getsockname(listening.get(), reinterpret_cast<sockaddr*>(&address), &size);
    error_code ignored;
    impl->acceptor.assign(address.ss_family == AF_INET6 ? tcp::v6() : tcp::v4(), listening.release(), ignored);
    impl->listens = true;
    impl->wait();
    return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

Descriptor Listener::duplicate() const { return Descriptor::duplicate_of(impl_->acceptor.native_handle()); }

ListenCheck check_listening(asio::io_context& io, const std::string& address, std::uint16_t port) {
    tcp::acceptor acceptor(io);
    error_code error;
    for (const auto& endpoint : endpoints_of(io, address, port, error)) {
        bind(acceptor, endpoint, error);
        if (!error || error == asio::error::address_in_use) break;
    }
    if (!error) return {};
    return {.in_use = error == asio::error::address_in_use,
            .name_fails = is_name_error(address, error),
            .error = cannot_listen(address, port, error.message())};
}

bool Listener::listens() const { return impl_->listens; }

const std::string& Listener::obstacle() const { return impl_->obstacle; }

std::uint16_t Listener::port() const {
    if (!listens()) return impl_->port;
    error_code error;
    return impl_->acceptor.local_endpoint(error).port();
}

}  // namespace zabd::net
