#include "net/listener.hpp"

#include "base/host_port.hpp"
#include "net/async_lookup.hpp"
#include "net/timer.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <list>
#include <utility>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr std::chrono::milliseconds kExhaustedPause{100};  // pause after running out of file descriptors
constexpr std::chrono::seconds kLookupRetryDelay{1};       // between two look-ups of our own name
constexpr std::chrono::seconds kLookupTimeout{4};          // a lookup that takes longer sets listen_error()
constexpr int kAcceptsPerTurnMax = 64;                     // so that other sockets are served in between

Descriptor open_spare() { return Descriptor(::open("/dev/null", O_RDONLY | O_CLOEXEC)); }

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

LocalEnd local_end_of(int descriptor) {
    tcp::endpoint own;
    auto size = static_cast<socklen_t>(own.capacity());
    ::getsockname(descriptor, own.data(), &size);
    if (own.data()->sa_family != AF_INET && own.data()->sa_family != AF_INET6) return {};
    auto described = describe(descriptor, own);
    return {std::move(described.address), described.port};
}

}  // namespace

LocalEnd local_end_of(const Descriptor& socket) { return local_end_of(socket.get()); }

std::optional<Accepted> as_accepted(Descriptor socket) {
    tcp::endpoint peer;
    auto size = static_cast<socklen_t>(peer.capacity());
    if (::getpeername(socket.get(), peer.data(), &size) != 0) return std::nullopt;
    return describe(socket.release(), peer);
}

bool this_process_listens_on(std::uint16_t port) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry{"/proc/self/fd", error}, end; !error && entry != end;
         entry.increment(error)) {
        const int descriptor = std::stoi(entry->path().filename());
        int listens = 0;
        socklen_t size = sizeof listens;
        ::getsockopt(descriptor, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
        if (listens != 0 && port != 0 && local_end_of(descriptor).port == port) return true;
    }
    return false;
}

struct Listener::Impl : std::enable_shared_from_this<Impl> {
    struct Socket {
        Socket(asio::io_context& io, Descriptor listening) : acceptor(io, listening.release()), pause_timer(io) {}

        asio::posix::stream_descriptor acceptor;
        asio::steady_timer pause_timer;
    };

    Impl(asio::io_context& io_context, OnAccept handler)
        : io(io_context), lookup(io), retry(io), on_accept(std::move(handler)) {}

    void accept_from(ListeningSockets listening) {
        port = local_end_of(listening.front()).port;
        for (auto& socket : listening) wait(sockets.emplace_back(io, std::move(socket)));
    }

    void look_up() {
        lookup.start({address, kLookupTimeout}, [this](const dns::Answer& answer) {
            auto listening = listen_on(address, answer, port, backlog);
            listen_error = listening ? Error() : listening.error();
            if (listening) return accept_from(std::move(*listening));
            retry.start(kLookupRetryDelay, [this] { look_up(); });
        });
    }

    void wait(Socket& socket) {
        socket.acceptor.async_wait(asio::posix::descriptor_base::wait_read,
                                   [self = shared_from_this(), &socket](const error_code& error) {
                                       if (!error) self->accept_waiting(socket);
                                   });
    }

    void accept_waiting(Socket& socket) {
        for (int i = 0; i < kAcceptsPerTurnMax; ++i) {
            const auto outcome = accept_one(socket.acceptor);
            if (outcome == Outcome::kNoneWaiting) break;
            if (outcome == Outcome::kExhausted) return close_one_and_pause(socket);
        }
        if (socket.acceptor.is_open()) wait(socket);
    }

    enum class Outcome { kAccepted, kNoneWaiting, kExhausted };
    Outcome accept_one(asio::posix::stream_descriptor& acceptor) {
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

    void close_one_and_pause(Socket& socket) {
        if (spare.valid()) {
            spare.close();
            const Descriptor refused(::accept4(socket.acceptor.native_handle(), nullptr, nullptr, SOCK_CLOEXEC));
        }
        spare = open_spare();
        socket.pause_timer.expires_after(kExhaustedPause);
        socket.pause_timer.async_wait([self = shared_from_this(), &socket](const error_code& error) {
            if (!error && socket.acceptor.is_open()) self->wait(socket);
        });
    }

    asio::io_context& io;
    std::list<Socket> sockets;
    AsyncLookup lookup;
    Timer retry;
    OnAccept on_accept;
    std::string address;
    std::uint16_t port = 0;
    int backlog = -1;
    Error listen_error;
    Descriptor spare = open_spare();
};

Listener::Listener(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Listener::~Listener() {
    error_code ignored;
    impl_->lookup.stop();
    impl_->retry.stop();
    for (auto& socket : impl_->sockets) {
        socket.acceptor.close(ignored);
        socket.pause_timer.cancel();
    }
}

Result<std::unique_ptr<Listener>> Listener::open(asio::io_context& io, const std::string& address, std::uint16_t port,
                                                 int backlog, OnAccept on_accept) {
    auto listening = ZABD_TRY(listen_on(address, port, backlog));
    return adopt(io, std::move(listening), backlog, std::move(on_accept));
}

Result<std::unique_ptr<Listener>> Listener::open_when_resolved(asio::io_context& io, const std::string& address,
                                                               std::uint16_t port, int backlog, OnAccept on_accept) {
    if (!is_host_name(address)) return open(io, address, port, backlog, std::move(on_accept));
    auto impl = std::make_shared<Impl>(io, std::move(on_accept));
    impl->address = address;
    impl->port = port;
    impl->backlog = backlog;
    impl->look_up();
    return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

std::unique_ptr<Listener> Listener::adopt(asio::io_context& io, ListeningSockets listening, int backlog,
                                          OnAccept on_accept) {
    auto impl = std::make_shared<Impl>(io, std::move(on_accept));
    for (const auto& socket : listening) start_listening(socket, backlog);
    impl->accept_from(std::move(listening));
    return std::unique_ptr<Listener>(new Listener(std::move(impl)));
}

ListeningSockets Listener::duplicate() const {
    ListeningSockets copies;
    for (auto& socket : impl_->sockets)
        if (!copies.emplace_back(Descriptor::duplicate_of(socket.acceptor.native_handle())).valid()) return {};
    return copies;
}

bool Listener::listens() const { return !impl_->sockets.empty(); }

const Error& Listener::listen_error() const { return impl_->listen_error; }

std::uint16_t Listener::port() const { return impl_->port; }

}  // namespace zabd::net
