// The internals of ClientServer (client_server.hpp): a client's connection, and the state that all connections share.
//
// - When a request arrives, epoll reports the socket (on_ready), and the connection joins the read queue of the
//   IoScheduler. After the read (end_transfer), handle_frames() passes each complete frame to
//   ConnectionEvents::on_frame.
// - For a reply, append() buffers the bytes and joins the write queue, which is flushed at the end of the turn.
// - All client sockets are in one edge-triggered epoll set, and Asio waits only for that set. Letting Asio wait for
//   each socket (stream_socket.hpp) would cost a system call after every read.
#pragma once

#include "base/system/descriptor.hpp"
#include "net/byte_stream.hpp"
#include "net/client_server.hpp"
#include "net/connection_limiter.hpp"
#include "net/frame_budget.hpp"
#include "net/io_scheduler.hpp"
#include "net/listener.hpp"
#include "net/outbox.hpp"
#include "net/socket_buffers.hpp"
#include "net/tls/endpoint.hpp"
#include "wire/frame.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::net {

using ConnectionClock = std::chrono::steady_clock;
inline constexpr ConnectionClock::time_point kNever = ConnectionClock::time_point::max();
inline constexpr std::size_t kBytesPerReadMax = 128 << 10;
inline constexpr std::size_t kFramesPerHint = 32;

/// All connections of a ClientServer, with their shared state.
class Connections : public std::enable_shared_from_this<Connections> {
public:
    struct Refused {
        Refusal::Reason reason;
        std::string address;
        std::size_t bytes = 0;
    };

    Connections(boost::asio::io_context& io_context, const ServerOptions& server_options,
                ConnectionEvents& server_events);

    /// `secure`: the connection was accepted on the TLS-only port.
    void accept(const Accepted& accepted, bool secure);
    std::shared_ptr<Connection> add(const Accepted& accepted);
    [[nodiscard]] Connection* find(ConnectionId id) const;
    void wait_for_sockets();
    void on_events(const SocketEvents& found);
    void enqueue(Direction direction, std::shared_ptr<Connection> connection);
    void schedule_turn();
    void turn();
    void end_turn();
    void offload();
    void flush();
    void close_largest_above_total();
    void report_output();
    void grant_reservations();
    /// Hysteresis: true above half of the limit, and then until the queued bytes fall to a quarter.
    [[nodiscard]] bool wants_buffers_full() const {
        return queued_total > options.write_bytes_total_max / (buffers_full ? 4 : 2);
    }
    /// The connection's id is invalid from now on; on_closed follows in the next turn.
    void retire(ConnectionId id);
    /// Frees the slot of a connection whose socket has been closed.
    void forget(const Connection& connection);
    void start_sweeping();
    void sweep();
    void shut_down(std::function<void()> when_done);
    void abandon();
    [[nodiscard]] std::vector<std::shared_ptr<Connection>> all() const;
    [[nodiscard]] ConnectionClock::time_point after(std::chrono::milliseconds wait) const {
        return now + sweep_period + wait;
    }

    boost::asio::io_context& io;
    ServerOptions options;
    ConnectionEvents& events;
    ConnectionLimiter limiter;
    boost::asio::posix::stream_descriptor epoll;  // of all their sockets
    SocketEvents polled;                          // a member, so that a wake-up need not clear its 3 KiB
    IoScheduler scheduler;
    std::unique_ptr<Listener> listener;
    std::unique_ptr<Listener> secure_listener;

    std::vector<std::shared_ptr<Connection>> slots;  // null if free; a slot is in use until its socket is closed
    std::vector<std::size_t> slots_free;
    std::uint64_t serial_last = 0;
    std::vector<ConnectionId> retired;                       // on_closed is still to be called
    std::vector<std::pair<ConnectionId, std::size_t>> sent;  // on_sent is still to be called
    std::vector<Refused> refused;                            // on_refused is still to be called
    std::vector<std::string> spare_buffers;                  // buffers for reuse, from outboxes that became empty
    std::size_t read_bytes_each = kBytesPerReadMax;          // frames up to half of this need no reservation
    FrameBudget frame_budget{options.read_bytes_total_max};
    SocketBuffers socket_buffers;
    std::size_t queued_total = 0;
    bool buffers_full = false;  // as last reported by on_buffers_full
    std::size_t open_count = 0;
    ConnectionStats counts;
    bool accepting = true;  // connections and input
    bool writing = true;
    bool awaits_sockets = false;
    bool turn_scheduled = false;
    bool corked = false;
    bool in_turn = false;
    bool abandoned = false;
    std::function<void()> done;  // set while shutting down

    boost::asio::steady_timer sweep_timer;
    const std::chrono::milliseconds sweep_period;
    bool sweeping = false;
    /// Time of the last sweep or accept: deadlines are no more precise than that.
    ConnectionClock::time_point now = ConnectionClock::now();
};

/// A client's socket. States: open; closing (queued bytes are being sent); lingering (retired: FIN is sent, the id is
/// invalid, the peer's FIN is awaited); closed.
///
/// From begin_transfer() to end_transfer() another thread may use the socket's stream and the bytes of `sending_`.
/// Nothing else touches them meanwhile, and the descriptor stays open even if the connection is closed.
class Connection : public std::enable_shared_from_this<Connection> {
public:
    Connection(Connections& server, ConnectionId id, const Accepted& accepted);

    /// Begins to read and write.
    void start();
    /// `events` is a mask of epoll events.
    void on_ready(std::uint32_t events);
    /// Joins the scheduler's read or write queue if I/O is possible. Call it after every change that may enable I/O.
    void request_io();
    /// Called when the scheduler dequeues the connection. Returns nullopt if there is nothing to read or write.
    [[nodiscard]] std::optional<Transfer> begin_transfer(Direction direction, bool may_read);
    void end_transfer(const Transfer& transfer);
    /// Does the server's part of a TLS handshake before anything else.
    void begin_tls();
    void append(std::string_view bytes);
    void await_sent();
    void on_frame_reserved(std::size_t bytes);
    void set_reading(bool reading);
    void begin_close();
    /// Closes after the queued bytes are sent, without waiting for the peer's FIN.
    void close_soon();
    void close_now();
    void close_slow_consumer();
    void close_if_overdue();
    void abandon();
    /// False for TLS connections and for in-process clients.
    [[nodiscard]] bool is_plain_tcp() const;
    [[nodiscard]] std::optional<ConnectionImage> release_image();
    /// Replaces start() for an adopted socket: restores the buffers that its previous owner left.
    void restore(const ConnectionImage& image);

    [[nodiscard]] ConnectionId id() const { return id_; }
    [[nodiscard]] int descriptor() const { return socket_.get(); }
    [[nodiscard]] const std::string& address() const { return address_; }
    [[nodiscard]] bool is_open() const { return state_ == State::kOpen; }
    [[nodiscard]] bool is_retired() const { return state_ == State::kLingering || state_ == State::kClosed; }
    [[nodiscard]] std::size_t queued_bytes() const { return sending_.size() + outbox_.size(); }
    /// 0 if the queued bytes only wait for an I/O thread, which is not the peer's fault.
    [[nodiscard]] std::size_t blocked_bytes() const { return blocked_ && !is_retired() ? queued_bytes() : 0; }

private:
    enum class State : std::uint8_t { kOpen, kClosing, kLingering, kClosed };
    /// kStart: the first four bytes, or a word's argument, are incomplete.
    enum class Input : std::uint8_t { kStart, kFrames, kDone };

    /// Adds `events` to those that epoll reports for the socket. Returns false if the kernel is out of resources.
    [[nodiscard]] bool watch(std::uint32_t events);
    /// Removes the socket from the epoll set. It is closed unless the caller keeps the result.
    Descriptor detach_socket();
    [[nodiscard]] bool encrypted() const { return stream_.tls() != nullptr; }
    [[nodiscard]] bool wants_input() const {
        return state_ == State::kLingering || (state_ == State::kOpen && input_ != Input::kDone && !in_handshake_ &&
                                               !paused_ && !awaits_reservation_ && server_.accepting);
    }
    [[nodiscard]] bool can_read() const { return readable_ && wants_input(); }
    [[nodiscard]] bool can_write() const { return writable_ && server_.writing && queued_bytes() != 0; }
    /// Whether the connection is closing and has nothing more to write.
    [[nodiscard]] bool can_finish() const {
        return state_ == State::kClosing && (queued_bytes() == 0 || !server_.writing);
    }
    /// Whether the peer has reset the connection while reading is paused, so that no read would detect it.
    [[nodiscard]] bool is_reset_unread() const {
        return reset_ && state_ == State::kOpen && (paused_ || awaits_reservation_);
    }
    /// The size limit of the next read.
    [[nodiscard]] std::size_t read_bytes_max() const;
    void note_busy();
    void on_read(const Transfer& transfer);
    void next_output();
    void on_written(const Transfer& transfer);
    void detect_tls();
    void on_handshake(tls::Handshake handshake);
    void handle_input(std::string_view bytes);
    void handle_start(std::string_view bytes);
    void handle_frames(std::string_view bytes);
    [[nodiscard]] std::optional<std::string_view> next_frame();
    void refuse(std::size_t frame_bytes);
    void end_handshake();
    /// Reserves memory if the current frame is large. Returns false if the connection must wait for the reservation.
    [[nodiscard]] bool try_reserve_frame();
    void release_reservation();
    [[nodiscard]] bool has_stalled();
    void return_buffer();
    void linger();
    void release_socket();

    Connections& server_;  // must not be used after the connection is closed
    const ConnectionId id_;
    Descriptor socket_;
    std::uint32_t watched_events_ = 0;  // 0: not in the epoll set
    ByteStream stream_;
    const std::string address_;
    const bool ipv6_;
    State state_ = State::kOpen;
    Input input_ = Input::kStart;
    bool in_handshake_ = false;  // for TLS, on another thread
    bool paused_ = false;
    bool peer_finished_ = false;
    bool awaits_sent_ = false;
    bool awaits_reservation_ = false;
    bool readable_ = false;  // reported by epoll, and no transfer has hit EAGAIN since
    bool writable_ = true;   // likewise
    bool hung_up_ = false;   // the end of the input or an error is waiting, which epoll reports only once
    bool reset_ = false;
    bool blocked_ = false;        // the last write has filled the socket
    bool splits_output_ = false;  // for all of sending_: see next_output()
    bool in_transfer_ = false;
    bool in_read_queue_ = false;
    bool in_write_queue_ = false;
    bool adopted_ = false;    // came from ClientServer::adopt(), not from a listener
    bool had_frame_ = false;  // the first frame was complete
    std::string start_;       // the first bytes, until they show a word with its argument, or a frame's length
    wire::FrameSplitter splitter_;
    Outbox sending_;
    Outbox outbox_;  // follows sending_
    /// Open: for the current frame. Closing: for the next byte sent. Lingering: for the peer's FIN.
    ConnectionClock::time_point deadline_;
    ConnectionClock::time_point stalled_since_ = kNever;  // the socket has taken no byte since that sweep
    std::size_t sent_bytes_ = 0;                          // not reported yet
    std::size_t reserved_bytes_ = 0;                      // of the FrameBudget, for the current frame
    std::size_t transferred_bytes_ = 0;                   // since note_busy()
};

}  // namespace zabd::net
