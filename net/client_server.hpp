// Client connections: splits received bytes into frames and sends replies. Requests are not interpreted here.
//
// - The server waits until a socket is readable, reads into a shared buffer and delivers every complete frame, so an
//   idle connection owns no buffer. Sent frames are collected and written once per turn of the event loop. A turn
//   delivers the input of 128 sockets at most.
// - Connection ids increase in the order of connecting, and contain a slot index for O(1) lookup.
// - When a connection is closed, first all queued bytes are sent, then FIN. What the peer still sends is read and
//   discarded for linger_timeout: closing with unread input would cause a reset, and the peer could lose the last
//   reply. A FIN of the peer starts the same sequence.
// - Partly received large frames share the memory budget read_bytes_total_max (frame_budget.hpp). While another
//   connection waits for a reservation, they must be complete within a fifth of write_grace.
// - A slow consumer is closed if more than write_bytes_high are queued and it accepts no byte for write_grace, or for a
//   fifth of that while the buffers are full. Above write_bytes_total_max, the connections with the longest queues are
//   closed, but never the last one, so a single reply of any size gets through.
//
// Threads   I/O threads may read, write, encrypt and decrypt (io_scheduler.hpp). Everything else runs on the thread of
//           the io_context.
// Bounds    A frame has at most frame_bytes_max bytes, unless the owner raises that. The owner applies backpressure to
//           its own output: await_sent() reports how fast a peer reads, and on_buffers_full() reports when half of
//           write_bytes_total_max is queued in total.
// Time      A connection is closed if its first frame is not complete after first_frame_timeout, or if any later frame
//           takes longer than frame_timeout from its first byte. Deadlines are checked a few times per second, so a
//           close may come that much later.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/system/descriptor.hpp"
#include "net/listener.hpp"
#include "net/spare_descriptors.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boost::asio {
class io_context;
}

namespace zabd::tls {
class Endpoint;
struct CertificateFacts;
}  // namespace zabd::tls

namespace zabd::net {

class Connections;

/// Four ASCII bytes in place of the first frame's length: a four-letter word such as "ruok".
using Word = std::string_view;

/// A client whose connection the server refused, or closed because of what it sent.
struct Refusal {
    enum class Reason : std::uint8_t {
        kAddressFull,  // connections_per_address_max is reached for its address
        kFull,         // connections_max is reached
        kMemory,       // see freeze_clients()
        kTooLong,      // a frame longer than frame_bytes_max
        kTls,          // its first bytes are a TLS handshake
        kHttp,         // its first bytes are an HTTP request
        kNoFrame,      // the frame length is negative: no client sends that
        kHandshake,    // TLS: `detail` says what failed
        kSlowFrame,    // a large frame has not arrived in time
        kNotReading,   // `frame_bytes` were queued for it
    } reason;
    std::string_view address;
    std::size_t frame_bytes = 0;  // the length in the frame's prefix, if a frame is the reason
    std::string_view detail{};
};

/// Implemented by the owner of the connections. Calls come one at a time, on the thread of the io_context, and never
/// from within a call to ClientServer.
class ConnectionEvents {
public:
    /// `address` is text; an IPv4-mapped IPv6 address is given as IPv4.
    virtual void on_open(ConnectionId connection, std::string_view address, std::uint16_t port) = 0;
    /// The client has presented a trusted certificate, whose subject has these `spellings`. Called before its first frame.
    virtual void on_certificate(ConnectionId /*connection*/, const tls::CertificateFacts& /*certificate*/,
                                std::span<const std::string> /*spellings*/) {}
    /// A prefetch hint, given every few frames: the unvalidated bytes of the next calls of on_frame, and the other
    /// connections that sent them.
    virtual void on_frames_ahead(std::string_view /*bytes*/, std::span<const ConnectionId> /*senders*/) {}
    /// The view is valid during the call.
    virtual void on_frame(ConnectionId connection, std::string_view frame) = 0;
    /// `word` is one for which word_argument_bytes() returned a size; `argument` has that many bytes, which followed
    /// the word.
    virtual void on_word(ConnectionId connection, Word word, std::string_view argument) = 0;
    /// May be called as often as clients connect. For a connection over a limit this is the only event.
    virtual void on_refused(const Refusal& /*refusal*/) {}
    /// Answers await_sent() with the number of bytes written to the socket since the previous call.
    virtual void on_sent(ConnectionId /*connection*/, std::size_t /*bytes*/) {}
    /// The server does not read this connection, because read_bytes_total_max is exhausted. Repeated at least four
    /// times a second.
    virtual void on_unread(ConnectionId /*connection*/) {}
    /// The bytes of delivered frames that the owner still holds. They count against read_bytes_total_max.
    [[nodiscard]] virtual std::size_t frame_bytes_held() const { return 0; }
    /// The most that the connection may send now. Asked when a frame exceeds ServerOptions::frame_bytes_max, and all of
    /// the connection's earlier frames.
    [[nodiscard]] virtual std::size_t raised_frame_bytes_max(ConnectionId /*connection*/) const { return 0; }
    virtual void on_buffers_full(bool /*full*/) {}
    /// Called once for every on_open. The id is invalid from now on.
    virtual void on_closed(ConnectionId connection) = 0;
    /// Length of the word's argument in bytes. nullopt: this is no word, so the four bytes are a frame length.
    [[nodiscard]] virtual std::optional<std::size_t> word_argument_bytes(Word word) const = 0;
    /// All available input was delivered: send the resulting output now.
    virtual void on_turn_end() = 0;

protected:
    ~ConnectionEvents() = default;
};

/// The state of a connection for a hot restart: its socket, undelivered input and unsent output. Another process, or
/// this one later, resumes it with adopt().
struct ConnectionImage {
    Descriptor socket;
    bool ipv6 = false;
    bool had_frame = false;  // so first_frame_timeout does not apply
    std::string received;
    std::string unsent;
};

struct ConnectionStats {
    // Counters since the start.
    std::uint64_t rejected = 0;         // because of a limit
    std::uint64_t expired = 0;          // closed because the first frame did not come in time
    std::uint64_t plaintext_local = 0;  // from loopback: sent data without TLS, or were adopted
    std::uint64_t plaintext_remote = 0;
    std::uint64_t transfers_offloaded = 0;  // to I/O threads
    // Gauges.
    std::size_t io_threads = 0;
    std::size_t handshakes = 0;
    std::size_t kernel_bytes = 0;  // in the buffers of the sockets
    bool full = false;             // a connection from any address would be refused
    bool memory_full = false;      // a client would be refused for lack of memory
};

struct ServerOptions {
    std::size_t frame_bytes_max = 1048575;
    std::size_t read_bytes_total_max = 256 << 20;
    std::size_t write_bytes_high = 256 << 10;
    std::size_t write_bytes_total_max = 512 << 20;
    std::size_t connections_per_address_max = 60;  // 0: no limit
    std::size_t connections_max = 0;               // 0: no limit
    std::size_t descriptors_max = 0;  // a connection takes one, and two during a TLS handshake. 0: no limit
    std::shared_ptr<SpareDescriptors> spare_descriptors = std::make_shared<SpareDescriptors>();
    std::chrono::milliseconds first_frame_timeout{10'000};
    std::chrono::milliseconds frame_timeout{30'000};
    std::chrono::milliseconds write_grace{10'000};
    std::chrono::milliseconds close_timeout{5'000};   // while closing: how long the peer may accept no byte
    std::chrono::milliseconds linger_timeout{1'000};  // after our FIN: how long to wait for the peer's
    int backlog = -1;                                 // of the listening socket; below 0: the system's maximum
    bool keep_alive = false;                          // TCP keep-alive probes on idle connections
    bool io_uring = true;                             // where the kernel allows it
    std::size_t io_threads = 0;
    std::size_t io_batch_min = 32;   // fewer ready sockets are served inline; 1 to 128
    bool waits_for_name = false;     // see Listener::open_when_resolved
    tls::Endpoint* tls = nullptr;    // must outlive the server; required for TLS on either port
    bool tls_on_plain_port = false;  // port unification: TLS is detected by the first byte
};

/// A listening port and the connections that it accepted.
class ClientServer {
public:
    /// `io` and `events` must outlive the object. `io` runs on one thread.
    ClientServer(boost::asio::io_context& io, const ServerOptions& options, ConnectionEvents& events);
    ~ClientServer();

    /// Binds and listens. `port` 0 selects a free port. An empty address means all interfaces, IPv4 and IPv6; a host
    /// name is resolved. An error names the address and the cause.
    Result<void> listen(const std::string& address, std::uint16_t port);
    /// The plain port, or else the secure one. 0: neither is open.
    [[nodiscard]] std::uint16_t port() const;
    /// False while a port waits for its host name to resolve.
    [[nodiscard]] bool listens() const;
    /// Why a port is not open yet although listen() has succeeded. Empty if there is no such port.
    [[nodiscard]] std::string listen_error() const;
    /// Like listen(), for the TLS port.
    Result<void> listen_secure(const std::string& address, std::uint16_t port);
    /// Also disconnects all plaintext TCP clients.
    void close_plain_port();
    void close_secure_port();

    /// Queues complete frames with their length prefixes, or the answer to a four-letter word. They are written in
    /// order at the end of the turn. A connection that no longer exists is ignored.
    void send(ConnectionId connection, std::string_view bytes);
    /// on_sent follows as soon as the socket has taken bytes that were not reported yet, unless the connection is
    /// closed.
    void await_sent(ConnectionId connection);
    /// Delivers no more frames, sends all queued bytes, then closes; on_closed follows.
    void close_after_send(ConnectionId connection);
    /// False: stops reading from the connection, so the peer is slowed down by TCP flow control. Frames that were
    /// already read are still delivered, and a reset still closes the connection.
    void set_reading(ConnectionId connection, bool reading);
    struct BufferLimits {
        std::size_t read_each = 0;            // per read of a connection; a frame above half of this is large
        std::size_t read_total = 0;           // replaces read_bytes_total_max
        std::size_t write_total = 0;          // replaces write_bytes_total_max
        std::size_t kernel_total = SIZE_MAX;  // see socket_buffers.hpp
    };
    void limit_buffers(const BufferLimits& limits);
    /// For a shortage of memory: see ConnectionLimiter::freeze_clients().
    void freeze_clients(std::optional<std::size_t> allowed);

    /// Begins to write queued bytes now instead of at the end of the turn. Must not be called from within on_open,
    /// on_frame or on_word.
    void flush();
    /// Promises a flush(), so that output until then needs no turn of the event loop.
    void cork();

    /// Accepts no more connections, and reads no more input from the existing ones.
    void stop_accepting();
    /// Like stop_accepting(), but returns the listening sockets. New connections wait in their backlog until this or
    /// another process passes them to resume(). The secure port is closed, because TLS state cannot leave this process.
    /// Without a plain port the result is no_port(). If no descriptor is left, the result is empty and nothing has
    /// changed.
    [[nodiscard]] ListeningSockets pause();
    /// Whether I/O threads still run batches, whose frames may arrive after stop_accepting() or pause(). No new batch
    /// starts after these calls, and on_turn_end follows the last one.
    [[nodiscard]] bool has_io_in_flight() const;
    /// Neither reads nor writes until resume(), because another process may still use the same sockets. A connection
    /// that is closed meanwhile loses its queued bytes.
    void hold();
    void resume(ListeningSockets listening);
    [[nodiscard]] std::vector<ConnectionId> connections() const;
    /// Call it while paused, with no I/O in flight. Returns nullopt if the connection uses TLS, is closing, or has sent
    /// a four-letter word. The image takes ownership of the socket, so no further descriptor is needed. Afterwards the
    /// server may only be destroyed.
    [[nodiscard]] std::optional<ConnectionImage> release_image(ConnectionId connection);
    /// Resumes a connection from its image. on_open is not called for it.
    ConnectionId adopt(ConnectionImage image, const std::string& address);
    /// False while it is paused, held or stopping.
    [[nodiscard]] bool accepts() const;
    /// Closes all connections as close_after_send does, but does not wait for the peers' FIN. `done` is called after
    /// the last one is closed.
    void shut_down(std::function<void()> done);

    /// Whether the connection exists and is not closing.
    [[nodiscard]] bool is_open(ConnectionId connection) const;
    /// Bytes queued for this connection.
    [[nodiscard]] std::size_t queued_bytes(ConnectionId connection) const;
    [[nodiscard]] std::size_t queued_bytes_total() const;
    [[nodiscard]] std::size_t queued_bytes_max() const;
    [[nodiscard]] bool uses_io_uring() const;
    [[nodiscard]] std::size_t connection_count() const;
    [[nodiscard]] ConnectionStats stats() const;

private:
    Result<void> replace_listener(const std::string& address, std::uint16_t port, bool secure);
    Result<std::unique_ptr<Listener>> open_listener(const std::string& address, std::uint16_t port, bool secure);
    [[nodiscard]] Listener::OnAccept on_accept(bool secure);

    std::shared_ptr<Connections> connections_;
};

}  // namespace zabd::net
