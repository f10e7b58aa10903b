// Reads and writes the bytes of a connection, with or without TLS.
#pragma once

#include "net/stream_socket.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <span>
#include <string_view>

namespace zabd::admin::http {

class Transport {
public:
    /// Takes ownership of the descriptor.
    Transport(boost::asio::io_context& io, const net::Accepted& accepted) : socket_(io, accepted) {}

    /// The number of bytes; 0: the connection has ended.
    boost::asio::awaitable<std::size_t> read_some(std::span<char> buffer);
    /// True if all bytes were written.
    boost::asio::awaitable<bool> write(std::string_view bytes);
    /// Ends the outgoing stream, and discards up to 16 MiB of input until the client closes the connection. Closing a
    /// socket with unread input causes a reset, and the client could lose the response.
    boost::asio::awaitable<void> finish();
    /// Discards some input, without waiting. False after close(): then it is the server that has given up.
    [[nodiscard]] bool peer_has_closed();
    /// Running operations end with an error. May be called repeatedly.
    void close() { socket_.close(); }
    /// Null: plain HTTP.
    [[nodiscard]] const tls::Stream* tls() const { return socket_.stream().tls(); }

private:
    net::StreamSocket socket_;
    bool peer_closed_ = false;
};

}  // namespace zabd::admin::http
