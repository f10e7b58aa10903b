// A non-blocking TCP socket that may speak TLS. The owner waits until it is ready, and then reads or writes what is
// possible.
#pragma once

#include "net/listener.hpp"
#include "tls/stream.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

namespace zabd::net {

class StreamSocket {
public:
    using ErrorCode = boost::system::error_code;

    /// Takes ownership of the descriptor.
    StreamSocket(boost::asio::io_context& io, const Accepted& accepted) : socket_(io), tls_(accepted.tls) {
        using boost::asio::ip::tcp;
        ErrorCode ignored;
        socket_.assign(accepted.ipv6 ? tcp::v6() : tcp::v4(), accepted.descriptor, ignored);
        socket_.non_blocking(true, ignored);
        socket_.set_option(tcp::no_delay(true), ignored);
    }

    [[nodiscard]] const tls::Stream* tls() const { return tls_.get(); }

    template <class Handler>
    void wait_readable(Handler handler) {
        if (tls_ && tls_->more()) return boost::asio::post(socket_.get_executor(), [h = std::move(handler)] { h({}); });
        socket_.async_wait(boost::asio::ip::tcp::socket::wait_read, std::move(handler));
    }
    template <class Handler>
    void wait_writable(Handler handler) {
        socket_.async_wait(boost::asio::ip::tcp::socket::wait_write, std::move(handler));
    }

    /// Errors: would_block, eof, or that the connection is broken.
    std::size_t read_some(char* buffer, std::size_t size, ErrorCode& error) {
        return tls_ ? tls_->read_some({buffer, size}, error)
                    : socket_.read_some(boost::asio::buffer(buffer, size), error);
    }
    std::size_t write_some(std::string_view bytes, ErrorCode& error) {
        return tls_ ? tls_->write_some(bytes, error) : socket_.write_some(boost::asio::buffer(bytes), error);
    }

    /// The peer has read everything when it notices.
    void finish_sending(ErrorCode& error) {
        if (tls_) tls_->finish();
        socket_.shutdown(boost::asio::ip::tcp::socket::shutdown_send, error);
    }
    void close() {
        ErrorCode ignored;
        socket_.close(ignored);
    }

    [[nodiscard]] boost::asio::ip::tcp::socket& tcp() { return socket_; }

private:
    boost::asio::ip::tcp::socket socket_;
    std::shared_ptr<tls::Stream> tls_;
};

}  // namespace zabd::net
