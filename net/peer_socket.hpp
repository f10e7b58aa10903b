// A TCP connection to another server, for election or quorum traffic: received bytes are passed on uninterpreted.
//
// Threads   Everything runs on the thread of the io_context.
//
// No event handler is called after the object is destroyed.
#pragma once

#include "net/listener.hpp"

#include <cstddef>
#include <memory>
#include <string_view>

namespace zabd::net {

/// Called by the event loop, never from within a call to PeerSocket. Each of them may destroy the socket.
class PeerSocketEvents {
public:
    /// The view is valid during the call.
    virtual void on_bytes(std::string_view bytes) = 0;
    /// The socket was writable again and queued bytes were written.
    virtual void on_writable() = 0;
    /// The peer closed the connection, the connection broke, or disconnect() was called.
    virtual void on_lost() = 0;

protected:
    ~PeerSocketEvents() = default;
};

class PeerSocket {
public:
    /// Takes ownership of the descriptor. `events` must outlive the socket.
    PeerSocket(boost::asio::io_context& io, const Accepted& accepted, PeerSocketEvents& events);
    /// Writes what the system accepts without blocking, then closes.
    ~PeerSocket();

    /// Sends further events to this object instead.
    void set_events(PeerSocketEvents& events);
    /// Turns on TCP keep-alive, so that a peer that vanished without closing is detected within a few seconds.
    void enable_keep_alive();

    /// While held, nothing more is read, so the peer has to wait and its close is not noticed.
    void hold_input(bool held);

    /// Queues the bytes; flush() writes them.
    void send(std::string_view bytes);
    void flush();
    [[nodiscard]] std::size_t waiting_bytes() const;
    /// False: the connection is lost, and on_lost() was called or will be.
    [[nodiscard]] bool open() const;
    /// Closes the connection; on_lost() follows.
    void disconnect();

private:
    struct Impl;
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::net
