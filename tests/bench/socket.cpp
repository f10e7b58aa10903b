#include "tests/bench/socket.hpp"

#include "tests/bench/failure.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <ctime>

namespace zabd::bench {
namespace {

constexpr int kBacklog = 4096;

const sockaddr* generic(const sockaddr_in& address) { return reinterpret_cast<const sockaddr*>(&address); }

void set_option(const Descriptor& socket, int level, int option, const char* name) {
    const int on = 1;
    if (::setsockopt(socket.get(), level, option, &on, sizeof on) != 0) fail_with_errno(name);
}

Descriptor new_socket() {
    Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (socket.get() < 0) fail_with_errno("socket");
    return socket;
}

bool would_block() { return errno == EAGAIN; }

/// After a read or write that has failed.
bool would_block(const SSL* tls) {
    const int error = ::SSL_get_error(tls, 0);
    ::ERR_clear_error();
    return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
}

/// Takes all records that OpenSSL has read ahead, because epoll does not report them.
std::optional<std::string_view> read_records(SSL* tls, std::span<char> buffer) {
    ::SSL_set_read_ahead(tls, 1);
    std::size_t filled = 0;
    for (std::size_t size = 0; ::SSL_read_ex(tls, buffer.data() + filled, buffer.size() - filled, &size) == 1;) {
        filled += size;
        ::SSL_set_read_ahead(tls, 0);  // or the records might never end
        if (::SSL_has_pending(tls) == 0) return std::string_view(buffer.data(), filled);
    }
    if (!would_block(tls) && filled == 0) return std::nullopt;
    return std::string_view(buffer.data(), filled);
}

}  // namespace

void raise_descriptor_limit(std::size_t needed) {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) fail_with_errno("getrlimit");
    limit.rlim_cur = limit.rlim_max;
    if (::setrlimit(RLIMIT_NOFILE, &limit) != 0) fail_with_errno("setrlimit");
    if (limit.rlim_cur < needed)
        throw Failure(std::to_string(needed) + " descriptors are needed and " + std::to_string(limit.rlim_cur) +
                      " allowed: raise the hard limit (ulimit -Hn)");
}

sockaddr_in address_of(const std::string& host, std::uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    if (::inet_pton(AF_INET, host.c_str(), &address.sin_addr) != 1) throw Failure(host + " is not an IPv4 address");
    return address;
}

sockaddr_in source_address(std::size_t index) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(0x7f010001u + static_cast<std::uint32_t>(index));  // 127.1.0.1 and on
    return address;
}

Descriptor connect_to(const sockaddr_in& server, const std::optional<sockaddr_in>& source) {
    auto socket = new_socket();
    if (source) {
        set_option(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, "IP_BIND_ADDRESS_NO_PORT");
        if (::bind(socket.get(), generic(*source), sizeof *source) != 0) fail_with_errno("bind");
    }
    if (::connect(socket.get(), generic(server), sizeof server) != 0) fail_with_errno("connect");
    set_option(socket, IPPROTO_TCP, TCP_NODELAY, "TCP_NODELAY");
    return socket;
}

Descriptor listen_on(const sockaddr_in& address) {
    auto socket = new_socket();
    set_option(socket, SOL_SOCKET, SO_REUSEADDR, "SO_REUSEADDR");
    set_option(socket, IPPROTO_TCP, TCP_NODELAY, "TCP_NODELAY");  // accepted sockets inherit it
    if (::bind(socket.get(), generic(address), sizeof address) != 0) fail_with_errno("bind");
    if (::listen(socket.get(), kBacklog) != 0) fail_with_errno("listen");
    return socket;
}

void set_non_blocking(const Descriptor& descriptor) {
    if (::fcntl(descriptor.get(), F_SETFL, O_NONBLOCK) != 0) fail_with_errno("O_NONBLOCK");
}

TlsContext tls_context(TlsRole role, const std::string& pem_file) {
    if (pem_file.empty()) return nullptr;
    if (std::signal(SIGPIPE, SIG_IGN) == SIG_ERR) fail_with_errno("signal");  // OpenSSL does not use MSG_NOSIGNAL
    TlsContext context(::SSL_CTX_new(role == TlsRole::kServer ? ::TLS_server_method() : ::TLS_client_method()),
                       ::SSL_CTX_free);
    if (!context || ::SSL_CTX_use_certificate_chain_file(context.get(), pem_file.c_str()) != 1 ||
        ::SSL_CTX_use_PrivateKey_file(context.get(), pem_file.c_str(), SSL_FILETYPE_PEM) != 1)
        throw Failure(pem_file + " is not a PEM file with a certificate and its key");
    SSL_CTX_set_mode(context.get(), SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    return context;
}

Stream::Stream(Descriptor socket, const TlsContext& tls)
    : socket_(std::move(socket)), tls_(tls ? ::SSL_new(tls.get()) : nullptr, ::SSL_free) {
    set_non_blocking(socket_);
    if (!tls) return;
    if (!tls_ || ::SSL_set_fd(tls_.get(), fd()) != 1) throw Failure("no memory for a TLS connection");
    ::SSL_is_server(tls_.get()) == 1 ? ::SSL_set_accept_state(tls_.get()) : ::SSL_set_connect_state(tls_.get());
}

bool Stream::flush() {
    if (out_.empty()) return true;
    if (std::size_t sent = 0; tls_) {
        if (::SSL_write_ex(tls_.get(), out_.data(), out_.size(), &sent) != 1 && !would_block(tls_.get()))
            throw Failure("a TLS connection was refused or lost");
        return out_.erase(0, sent).empty();
    }
    const auto size = ::send(socket_.get(), out_.data(), out_.size(), MSG_NOSIGNAL);
    if (size < 0 && !would_block()) fail_with_errno("send");
    if (size > 0) out_.erase(0, static_cast<std::size_t>(size));
    return out_.empty();
}

std::optional<std::string_view> Stream::read_some(std::span<char> buffer) {
    if (tls_) return read_records(tls_.get(), buffer);
    const auto size = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (size > 0) return std::string_view(buffer.data(), static_cast<std::size_t>(size));
    if (size < 0 && would_block()) return std::string_view();
    if (size < 0 && errno != ECONNRESET) fail_with_errno("recv");
    return std::nullopt;
}

Poller::Poller(std::size_t events_max) : epoll_(::epoll_create1(EPOLL_CLOEXEC)), events_(events_max) {
    if (epoll_.get() < 0) fail_with_errno("epoll_create1");
}

Poller::~Poller() = default;

void Poller::add(int fd, std::size_t number) { control(EPOLL_CTL_ADD, fd, number, EPOLLIN); }

void Poller::watch_writable(int fd, std::size_t number, bool on) {
    control(EPOLL_CTL_MOD, fd, number, on ? EPOLLIN | EPOLLOUT : EPOLLIN);
}

std::span<const std::size_t> Poller::wait(std::chrono::nanoseconds timeout) {
    constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
    const std::timespec duration{timeout.count() / kNanosPerSecond, timeout.count() % kNanosPerSecond};
    const int count =
        ::epoll_pwait2(epoll_.get(), events_.data(), static_cast<int>(events_.size()), &duration, nullptr);
    if (count < 0 && errno != EINTR) fail_with_errno("epoll_pwait2");
    ready_.clear();
    for (int i = 0; i < count; ++i) ready_.push_back(events_[static_cast<std::size_t>(i)].data.u64);
    return ready_;
}

void Poller::control(int operation, int fd, std::size_t number, std::uint32_t events) {
    epoll_event event{};
    event.events = events;
    event.data.u64 = number;
    if (::epoll_ctl(epoll_.get(), operation, fd, &event) != 0) fail_with_errno("epoll_ctl");
}

}  // namespace zabd::bench
