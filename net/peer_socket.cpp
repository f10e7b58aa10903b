#include "net/peer_socket.hpp"

#include "net/outbox.hpp"
#include "net/stream_socket.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <utility>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr std::size_t kPeerReadBytes = 128 << 10;
constexpr std::size_t kPeerOutboxBytesKept = 1 << 20;  // else each batch of proposals grows a new buffer

void set(int descriptor, int level, int option, int value) {
    ::setsockopt(descriptor, level, option, &value, sizeof value);
}

}  // namespace

struct PeerSocket::Impl : std::enable_shared_from_this<Impl> {
    Impl(asio::io_context& io, const Accepted& accepted, PeerSocketEvents& socket_events)
        : socket(io, accepted), events(&socket_events) {}

    void wait_for_input() {
        socket.wait_readable([self = shared_from_this()](const error_code& error) {
            if (self->open) self->read(error);
        });
    }

    void read(error_code error) {
        if (error) return lose();
        std::array<char, kPeerReadBytes> buffer;
        const auto size = socket.stream().read_some(buffer, error);
        if (error && error != asio::error::would_block) return lose();
        deliver({buffer.data(), size});
    }

    void deliver(std::string_view bytes) {
        if (open && !bytes.empty()) events->on_bytes(bytes);
        paused = held;
        if (open && !paused) wait_for_input();
    }

    void flush() {
        if (!open || writing) return;
        error_code error;
        write_out(error);
        if (error == asio::error::would_block) return wait_for_writable();
        if (error) return lose();
        if (outbox.capacity() > kPeerOutboxBytesKept) (void)outbox.release();
    }

    /// Writes as much as the socket accepts without blocking; `error` says why it stopped.
    void write_out(error_code& error) {
        while (!outbox.empty() && !error) {
            outbox.consume(socket.stream().write_some(outbox.waiting(), error));
        }
    }

    void wait_for_writable() {
        writing = true;
        socket.wait_writable([self = shared_from_this()](const error_code& error) {
            self->writing = false;
            if (!self->open) return;
            if (error) return self->lose();
            self->flush();
            if (self->open) self->events->on_writable();
        });
    }

    void close() {
        open = false;
        socket.close();
    }

    void lose() {
        if (!open) return;
        close();
        asio::post(socket.tcp().get_executor(), [self = shared_from_this()] {
            if (!self->abandoned) self->events->on_lost();
        });
    }

    StreamSocket socket;
    PeerSocketEvents* events;
    Outbox outbox;
    bool open = true;
    bool abandoned = false;
    bool held = false;
    bool paused = false;   // not waiting for input, because it was held
    bool writing = false;  // waiting until the socket is writable
};

PeerSocket::PeerSocket(asio::io_context& io, const Accepted& accepted, PeerSocketEvents& events)
    : impl_(std::make_shared<Impl>(io, accepted, events)) {
    if (accepted.unread.empty()) {
        impl_->wait_for_input();
    } else {
        asio::post(io, [impl = impl_, unread = accepted.unread] { impl->deliver(unread); });
    }
}

PeerSocket::~PeerSocket() {
    impl_->abandoned = true;
    error_code ignored;
    if (impl_->open) impl_->write_out(ignored);
    impl_->close();
}

void PeerSocket::set_events(PeerSocketEvents& events) { impl_->events = &events; }

void PeerSocket::enable_keep_alive() {
    const int descriptor = impl_->socket.tcp().native_handle();
    set(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
    set(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, 2);
    set(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, 1);
    // Retransmissions back off exponentially. Without this timeout, a link would stay silent for seconds after a
    // partition has healed.
    set(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, 2000);
}

void PeerSocket::hold_input(bool held) {
    impl_->held = held;
    if (!held && std::exchange(impl_->paused, false) && impl_->open) impl_->wait_for_input();
}

void PeerSocket::send(std::string_view bytes) {
    if (impl_->open) impl_->outbox.append(bytes);
}

void PeerSocket::flush() { impl_->flush(); }

std::size_t PeerSocket::waiting_bytes() const { return impl_->outbox.size(); }

bool PeerSocket::open() const { return impl_->open; }

void PeerSocket::disconnect() { impl_->lose(); }

}  // namespace zabd::net
