// The last stage: all that goes out to a client, which is replies, watch events and the end of its connection.
//
// Bounds    A client's send buffer is full while Options::send_buffer_bytes wait for its socket. The limit is far lower
//           during SendBuffersFull. Callers ask before they produce more.
// Order     Events wait in event_queues.hpp. The caller sends them before any reply that could show the change.
// Rules     Any stage may close a connection. Nothing is sent to it afterwards, and its frames are ignored. The Client
//           stays valid, and take_closed() returns it, so that the earlier stages can release it. The session does not
//           end, and its writes in flight commit all the same.
#pragma once

#include "base/ids.hpp"
#include "base/recent_max.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/event_queues.hpp"
#include "core/clients/lock_delay.hpp"
#include "core/context.hpp"
#include "core/inputs.hpp"
#include "core/outputs.hpp"
#include "core/request.hpp"
#include "wire/connect.hpp"
#include "wire/frame_writer.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

/// What a reply says besides its body.
struct Answered {
    wire::ReplyHeader header;
    Instant since{};         // when the request arrived
    bool keep_body = false;  // though header.error is set
    wire::OpCode op = wire::OpCode::kNotification;
};

/// The free space in the send buffers of all clients together, and the clients whose large answers wait for it.
///
/// Rules     The free space is what the shell has reported at the start of the batch, less what was sent since.
/// Bounds    An answer may take three quarters of the buffers. Slow readers can hold the rest for long.
class SendBuffers {
public:
    /// Answers of up to `small_bytes` never wait.
    explicit SendBuffers(std::size_t small_bytes) : small_bytes_(small_bytes) {}

    void set_use(SendBufferUse use) { use_ = use; }
    /// See SendBuffersFull.
    void set_full(bool full) { full_ = full; }
    void add(std::size_t bytes) { use_.bytes += bytes; }

    [[nodiscard]] bool full() const { return full_; }
    [[nodiscard]] std::size_t free_bytes() const { return use_.free_bytes(); }
    [[nodiscard]] std::size_t answer_bytes_max() const { return use_.bytes_max / 4 * 3; }
    /// What may be reserved for later replies, without delaying any answer.
    [[nodiscard]] std::size_t spare_bytes() const { return are_short() ? 0 : free_bytes() - answer_bytes_max(); }
    /// False: admits() is true for any answer, so nobody needs its size.
    [[nodiscard]] bool are_short() const { return full_ || free_bytes() < answer_bytes_max(); }

    /// `bytes` is an upper bound. False: take_woken() will return the connection.
    [[nodiscard]] bool admits(ConnectionId connection, std::size_t bytes) {
        bytes = std::min(bytes, answer_bytes_max());
        if (bytes <= small_bytes_ || fits(bytes)) return true;
        least_wanted_ = waiting_.empty() ? bytes : std::min(least_wanted_, bytes);
        waiting_.insert(connection);
        return false;
    }
    void forget(ConnectionId connection) { waiting_.erase(connection); }
    /// Returns all clients that wait, or none.
    [[nodiscard]] std::set<ConnectionId> take_woken() {
        if (waiting_.empty() || !fits(std::min(least_wanted_, answer_bytes_max()))) return {};
        return std::exchange(waiting_, {});
    }

private:
    [[nodiscard]] bool fits(std::size_t bytes) const { return !full_ && bytes <= free_bytes(); }

    std::size_t small_bytes_;
    SendBufferUse use_;
    bool full_ = false;
    std::set<ConnectionId> waiting_;
    std::size_t least_wanted_ = 0;
};

class Replies {
public:
    /// The references outlive this.
    Replies(const CoreContext& core, ConnectionTable& connections, znode::Watches& watches, const LockDelay& lock_delay)
        : core_(core), connections_(connections), lock_delay_(lock_delay), events_(core, connections.all(), watches) {}

    /// Adds the protocol version and the read-only flag.
    void send_connect_reply(Client& client, wire::ConnectReply reply, Outputs& out);
    void send_reply(Client& client, wire::ReplyWriter& writer, const Answered& answered, Outputs& out);
    /// The statistics of send_reply(), for an answer that is no frame.
    void count_reply(Client& client, const Answered& answered, std::size_t reply_bytes, Outputs& out);
    /// The frame from `begin` to the end of Outputs::bytes, which answers no request.
    void send_unasked(Client& client, std::size_t begin, Outputs& out) {
        if (client.due_feeds.empty()) core_.work.add(Work::kSocket);
        send(client, begin, out);
        static_cast<void>(poll_feed_space(client, out));  // so that the next one need not wait for the answer
    }
    /// A reply without a body.
    void send_header(Client& client, const Request& request, Zxid zxid, wire::ErrorCode error, Outputs& out);
    /// An event that the client missed while it was disconnected. kZxidUnknown: its transaction is not known.
    void send_missed_event(Client& client, Zxid zxid, wire::EventType type, std::string_view path, Outputs& out);

    /// See EventQueues.
    [[nodiscard]] const std::vector<Client*>& queue_events(const Applied& applied) { return events_.add(applied); }
    [[nodiscard]] const std::vector<Client*>& queue_events(const std::vector<LockEvent>& events, Zxid before) {
        return events_.add(events, before);
    }
    void seal_events() { events_.seal(); }
    void send_some_events(Client& client, Outputs& out);
    void send_all_events(Client& client, Outputs& out) {
        while (client.unsent.has_events()) send_some_events(client, out);
    }
    [[nodiscard]] const EventQueues& events() const { return events_; }

    [[nodiscard]] bool has_buffer_space(const Client& client) const {
        return client.unsent.bytes_ < buffer_bytes_max();
    }
    /// The same. False: SentToClient comes when the socket has taken more.
    [[nodiscard]] bool poll_buffer_space(Client& client, Outputs& out) const {
        return client.unsent.bytes_ <= buffer_bytes_max() / 2 || await_buffer_space(client, out);
    }
    /// The same for a small part of the buffer. Feeds use no more, so that replies and pings do not wait for them.
    [[nodiscard]] bool poll_feed_space(Client& client, Outputs& out) const {
        const auto bytes_max = buffer_bytes_max() / 8;
        if (client.unsent.bytes_ > bytes_max / 2) static_cast<void>(await_buffer_space(client, out));
        return client.unsent.bytes_ <= bytes_max;
    }
    static void note_sent(Client& client, std::size_t bytes);
    [[nodiscard]] SendBuffers& buffers() { return buffers_; }
    /// The largest answer that may be built for the client now.
    [[nodiscard]] std::size_t reply_bytes_allowed(const Client& client) const;
    void set_hot_restarting(bool now) { hot_restarting_ = now; }

    /// Asks the shell to close the connection. No effect if it was asked already.
    void close(Client& client, Outputs& out);
    /// Closes the session's owner, if there is one. Afterwards the session has none.
    void disconnect(SessionId session, Outputs& out);
    /// If waiting events take too much memory, closes the client with the oldest unsent event.
    void close_slowest_consumer(Outputs& out);
    /// The connection has ended by itself.
    void note_closed(Client& client);
    [[nodiscard]] bool has_closed() const { return !closed_.empty(); }
    [[nodiscard]] std::vector<ConnectionId> take_closed() { return std::exchange(closed_, {}); }

    /// In ms, of the last second or two.
    [[nodiscard]] std::uint64_t latency_max() const { return latency_ms_max_.at(core_.now.monotonic); }

private:
    [[nodiscard]] std::size_t buffer_bytes_max() const {
        const auto usual = core_.options.send_buffer_bytes;
        return buffers_.full() ? usual / 32 : hot_restarting_ ? usual * 64 : usual;
    }
    /// The frames from `begin` to the end of Outputs::bytes. Each has a ReplyHeader.
    void send(Client& client, std::size_t begin, Outputs& out, std::size_t frames = 1);
    /// The same for any frames, which stay as they are.
    void send_as_is(Client& client, std::size_t begin, Outputs& out, std::size_t frames);
    [[nodiscard]] bool await_buffer_space(Client& client, Outputs& out) const;
    void report_slow(const Client& client, const Answered& answered, Millis took, Outputs& out);

    CoreContext core_;
    ConnectionTable& connections_;
    const LockDelay& lock_delay_;
    EventQueues events_;
    SendBuffers buffers_{core_.options.large_answer_bytes};
    bool hot_restarting_ = false;
    std::vector<ConnectionId> closed_;
    RecentMax<Instant> latency_ms_max_;
};

}  // namespace zabd::core
