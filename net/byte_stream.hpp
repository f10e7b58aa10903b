// Reads and writes a connected, non-blocking TCP socket, with or without TLS. No call blocks.
//
// The stream does not own the socket. The owner waits for readiness, with Asio (stream_socket.hpp) or with epoll
// (client_connection.hpp), and calls detach() or destroys the stream before it closes or transfers the descriptor.
//
// Errors    would_block, eof, or a connection error. A successful call clears `error`.
#pragma once

#include "net/tls/stream.hpp"

#include <boost/system/error_code.hpp>

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

namespace zabd::net {

class ByteStream {
public:
    using ErrorCode = boost::system::error_code;

    /// Turns Nagle's algorithm off. `tls`: a stream on the same socket, after its handshake; null: plain TCP.
    explicit ByteStream(int descriptor, std::shared_ptr<tls::Stream> tls = {});
    ByteStream(const ByteStream&) = delete;
    ByteStream& operator=(const ByteStream&) = delete;
    ~ByteStream() { detach(); }

    /// From now on everything is encrypted.
    void encrypt(std::shared_ptr<tls::Stream> stream);
    [[nodiscard]] const tls::Stream* tls() const { return tls_.get(); }
    /// Whether TLS may have buffered input. If so, call read_some() again without waiting for the socket.
    [[nodiscard]] bool more() const { return tls_ && tls_->more(); }

    /// `buffer` is not empty.
    std::size_t read_some(std::span<char> buffer, ErrorCode& error);
    std::size_t write_some(std::string_view bytes, ErrorCode& error);
    /// Only with TLS: see tls::Stream::write_some_split().
    std::size_t write_some_split(std::string_view bytes, ErrorCode& error) {
        return tls_->write_some_split(bytes, error);
    }
    /// Half-closes the connection: the peer sees EOF after all bytes written so far. Returns false if the connection is
    /// broken.
    [[nodiscard]] bool finish_sending();
    /// Forgets the descriptor, whose number may be reused. Later plaintext calls fail; with TLS, no call is allowed.
    void detach();

private:
    std::shared_ptr<tls::Stream> tls_;
    int descriptor_;
};

}  // namespace zabd::net
