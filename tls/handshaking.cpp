#include "tls/handshaking.hpp"

#include "tls/first_byte.hpp"

#include <utility>

namespace zabd::tls {

namespace asio = boost::asio;
using boost::system::error_code;

AsyncHandshake::AsyncHandshake(asio::io_context& io, HandshakeQueue& queue, int socket, int original,
                               Endpoint::OnDone done)
    : socket_(io, socket), timer_(io), queue_(queue), original_(original), done_(std::move(done)) {}

void AsyncHandshake::begin(std::shared_ptr<const Context> context, Stream::Side side, const HandshakeOptions& options) {
    stream_ = std::make_shared<Stream>(std::move(context), socket_.native_handle(), side, options.hosts);
    timer_.expires_after(options.timeout);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error) self->finish({.error = "the TLS handshake takes too long"});
    });
    side == Stream::Side::kServer ? await_hello(options.plain_too) : advance();
}

/// A client that says nothing takes no place in the queue.
void AsyncHandshake::await_hello(bool plain_too) {
    socket_.async_wait(asio::posix::descriptor_base::wait_read,
                       [self = shared_from_this(), plain_too](const error_code& error) {
                           if (error || !self->done_) return;
                           if (plain_too && first_byte(self->socket_.native_handle()) == FirstByte::kOther)
                               return self->finish({.plain = true});
                           self->ticket_ = self->queue_.enter([self] { self->advance(); });
                       });
}

void AsyncHandshake::advance() {
    using enum Stream::Progress;
    if (!done_) return;
    const auto progress = stream_->handshake();
    if (progress == kFailed) return finish({.error = stream_->failure()});
    if (progress == kDone) {
        stream_->use_descriptor(original_);
        return finish({.stream = std::move(stream_)});
    }
    socket_.async_wait(
        progress == kWantsRead ? asio::posix::descriptor_base::wait_read : asio::posix::descriptor_base::wait_write,
        [self = shared_from_this()](const error_code& error) {
            if (!error) self->advance();
        });
}

void AsyncHandshake::finish(Handshake handshake) {
    auto done = std::exchange(done_, {});
    if (!done) return;
    error_code ignored;
    timer_.cancel();
    queue_.leave(ticket_);
    socket_.close(ignored);
    done(std::move(handshake));
}

}  // namespace zabd::tls
