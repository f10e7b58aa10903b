// A non-blocking TCP socket for which Asio waits. When it is ready, the owner reads or writes its stream.
#pragma once

#include "net/byte_stream.hpp"
#include "net/listener.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

#include <utility>

namespace zabd::net {

class StreamSocket {
public:
    using ErrorCode = boost::system::error_code;

    /// Takes ownership of the descriptor.
    StreamSocket(boost::asio::io_context& io, const Accepted& accepted)
        : socket_(io), stream_(accepted.descriptor, accepted.tls) {
        using boost::asio::ip::tcp;
        ErrorCode ignored;
        socket_.assign(accepted.ipv6 ? tcp::v6() : tcp::v4(), accepted.descriptor, ignored);
        socket_.non_blocking(true, ignored);
    }

    [[nodiscard]] ByteStream& stream() { return stream_; }
    [[nodiscard]] const ByteStream& stream() const { return stream_; }

    template <class Handler>
    void wait_readable(Handler handler) {
        if (stream_.more()) return boost::asio::post(socket_.get_executor(), [h = std::move(handler)] { h({}); });
        socket_.async_wait(boost::asio::ip::tcp::socket::wait_read, std::move(handler));
    }
    template <class Handler>
    void wait_writable(Handler handler) {
        socket_.async_wait(boost::asio::ip::tcp::socket::wait_write, std::move(handler));
    }

    void close() {
        ErrorCode ignored;
        stream_.detach();
        socket_.close(ignored);
    }

    [[nodiscard]] boost::asio::ip::tcp::socket& tcp() { return socket_; }

private:
    boost::asio::ip::tcp::socket socket_;
    ByteStream stream_;
};

}  // namespace zabd::net
