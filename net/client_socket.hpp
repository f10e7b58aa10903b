// A client's non-blocking TCP socket. The owner waits until it is ready, and then reads or writes its stream.
//
// Waiting   The sockets of all clients are in one edge-triggered epoll set, and Asio waits only for that set. Its own
//           waits (net/stream_socket.hpp) cost a system call after every read.
#pragma once

#include "base/ids.hpp"
#include "net/byte_stream.hpp"
#include "net/descriptor.hpp"

#include <sys/epoll.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace zabd::net {

class ClientSocket {
public:
    /// `id` comes with its events from the set `epoll`, which must be open until close().
    ClientSocket(Descriptor socket, bool keep_alive, int epoll, ConnectionId id);

    /// From now on the set also reports `events`. False: the kernel has no room for it.
    [[nodiscard]] bool watch(std::uint32_t events);

    [[nodiscard]] ByteStream& stream() { return stream_; }
    [[nodiscard]] bool encrypted() const { return stream_.tls() != nullptr; }

    [[nodiscard]] Descriptor release();
    void close() { (void)release(); }

    [[nodiscard]] int descriptor() const { return socket_.get(); }

private:
    Descriptor socket_;
    ByteStream stream_;
    ConnectionId id_;
    int epoll_;
    std::uint32_t events_ = 0;  // none: it is not in the set
};

}  // namespace zabd::net
