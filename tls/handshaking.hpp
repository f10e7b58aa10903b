// One handshake: waits for the socket, and ends by itself after a time.
#pragma once

#include "tls/context.hpp"
#include "tls/endpoint.hpp"
#include "tls/handshake_queue.hpp"
#include "tls/stream.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <memory>

namespace zabd::tls {

class AsyncHandshake : public std::enable_shared_from_this<AsyncHandshake> {
public:
    /// `socket` is a duplicate that this object closes. `original` is for the stream.
    AsyncHandshake(boost::asio::io_context& io, HandshakeQueue& queue, int socket, int original, Endpoint::OnDone done);

    /// As the client, `options` has the server's host.
    void begin(std::shared_ptr<const Context> context, Stream::Side side, const HandshakeOptions& options);

private:
    void await_hello(bool plain_too);
    void advance();
    void finish(Handshake handshake);

    boost::asio::posix::stream_descriptor socket_;
    boost::asio::steady_timer timer_;
    HandshakeQueue& queue_;
    HandshakeQueue::Ticket ticket_ = 0;
    const int original_;
    std::shared_ptr<Stream> stream_;
    Endpoint::OnDone done_;
};

}  // namespace zabd::tls
