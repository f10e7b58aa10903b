// A client's non-blocking TCP socket, which may speak TLS.
//
// Waiting   The sockets of all clients are in one level-triggered epoll set, and Asio waits only for that set. Its own
//           waits (net/stream_socket.hpp) cost a system call after every read.
#pragma once

#include "net/descriptor.hpp"
#include "tls/stream.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace zabd::net {

class ClientSocket {
public:
    using ErrorCode = boost::system::error_code;

    /// `owner` comes with its events from the set `epoll`, which must be open until close().
    ClientSocket(Descriptor socket, bool keep_alive, int epoll, void* owner);

    /// Begins or ends waiting for EPOLLIN or EPOLLOUT. False: the kernel has no room for it.
    [[nodiscard]] bool watch(std::uint32_t event, bool on);
    [[nodiscard]] bool watches(std::uint32_t event) const { return (events_ & event) != 0; }

    /// From now on everything is encrypted.
    void encrypt(std::shared_ptr<tls::Stream> stream) { tls_ = std::move(stream); }
    [[nodiscard]] tls::Stream* tls() const { return tls_.get(); }

    /// Errors: would_block, or that the connection is broken.
    std::size_t write_some(std::string_view bytes, ErrorCode& error);
    /// The peer has read everything when it notices. False: the connection is broken.
    [[nodiscard]] bool finish_sending();
    [[nodiscard]] Descriptor release();
    void close() { (void)release(); }

    [[nodiscard]] int descriptor() const { return socket_.get(); }

private:
    Descriptor socket_;
    std::shared_ptr<tls::Stream> tls_;
    void* owner_;
    int epoll_;
    std::uint32_t events_ = 0;  // none: it is not in the set, which would report a hang-up all the same
};

}  // namespace zabd::net
