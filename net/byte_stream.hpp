// Reads and writes a connected, non-blocking TCP socket, with or without TLS. No call waits.
//
// Owner     The stream does not own the socket. The owner waits until it is ready, with Asio (stream_socket.hpp)
//           or in the clients' epoll set (client_connection.hpp), and calls detach() when it gives the descriptor up.
// Errors    would_block, eof, or that the connection is broken. A call that succeeds clears `error`.
#pragma once

#include "tls/stream.hpp"

#include <boost/system/error_code.hpp>

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace zabd::net {

class ByteStream {
public:
    using ErrorCode = boost::system::error_code;

    /// Turns Nagle's algorithm off. `tls`: a stream on the same socket, after its handshake; null: plain TCP.
    explicit ByteStream(int descriptor, std::shared_ptr<tls::Stream> tls = {});

    /// From now on everything is encrypted.
    void encrypt(std::shared_ptr<tls::Stream> stream) { tls_ = std::move(stream); }
    [[nodiscard]] const tls::Stream* tls() const { return tls_.get(); }
    /// The next read_some() may have bytes although the socket has none, so do not wait for the socket.
    [[nodiscard]] bool more() const { return tls_ && tls_->more(); }

    /// `buffer` is not empty.
    std::size_t read_some(std::span<char> buffer, ErrorCode& error);
    std::size_t write_some(std::string_view bytes, ErrorCode& error);
    /// The peer has read everything when it notices. False: the connection is broken.
    [[nodiscard]] bool finish_sending();
    /// The descriptor's number may soon belong to another file. Later plain calls fail; with TLS, make none.
    void detach() { descriptor_ = -1; }

private:
    std::shared_ptr<tls::Stream> tls_;
    int descriptor_;
};

}  // namespace zabd::net
