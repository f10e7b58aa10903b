// The requests that have no reply yet, in the order in which the server gets and answers them.
//
// Effects   none. A call that must be completed is returned to the caller.
//
// - A request's bytes stay in one buffer until its reply. So requests that were not sent yet, or may be retried, are
//   sent on the next connection without being encoded again.
// - Once its first byte is sent, a request stays until its reply or the end of the connection, even if it is cancelled:
//   the server must get all of it.
// - A request with `after_sync` follows a sync, its guard. Both are retried or dropped together. If the guard fails, a
//   read fails with the guard's error. A write has its own result.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "client/call.hpp"
#include "client/event_router.hpp"
#include "client/request_maker.hpp"
#include "wire/frame.hpp"
#include "wire/opcodes.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace zabd::client {

class RequestQueue {
public:
    RequestQueue() = default;
    /// Xids continue after `last_xid`. After the highest comes 1, because negative ones have special meanings.
    explicit RequestQueue(Xid last_xid) : last_xid_(last_xid) {}

    /// Queues a caller's request.
    RequestNumber submit(Request&& request, std::unique_ptr<Call> call, Instant now, Instant deadline);
    /// Queues a request of the client itself, which has no call and no deadline.
    RequestNumber add_internal(std::string_view frame, wire::OpCode op, Instant now);
    /// Queues a ping or an identity, whose reply is matched elsewhere. It is sent on this connection or never.
    void add_unmatched(std::string_view frame);
    /// A number for a request that waits elsewhere.
    [[nodiscard]] RequestNumber new_number() { return ++last_number_; }

    [[nodiscard]] std::string_view to_send() const;
    void sent(std::size_t bytes);

    // For AclInheritance:
    struct Queued {
        RequestNumber number = 0;
        wire::OpCode op{};
        bool inherits = false;
        std::string_view frame{};  // header and body; valid until the queue changes

        /// What it takes of to_send().
        [[nodiscard]] std::size_t bytes() const { return wire::kFramePrefixBytes + frame.size(); }
    };
    /// The beginning of to_send(). It has no first byte of a request that inherits, and may end before another request.
    [[nodiscard]] std::string_view to_send_before_inheriting() const;
    /// The request that begins at this offset of to_send(), if one does.
    [[nodiscard]] std::optional<Queued> unsent_at(std::size_t offset) const;
    /// The request to which the next reply belongs. There must be one.
    [[nodiscard]] Queued first() const { return view_of(entries_.front()); }
    [[nodiscard]] bool first_inherits() const { return entries_.front().inherits; }
    /// Whether a caller still waits for this request.
    [[nodiscard]] bool is_awaited(RequestNumber number) const;
    /// Makes that request unsent again, with the reads after it. False: it was cancelled, or something else was sent after it.
    [[nodiscard]] bool take_back_first();
    /// Whether the next reply belongs to such a read, and is to be ignored. Counts it.
    [[nodiscard]] bool drop_void_reply() {
        if (void_replies_ == 0) return false;
        --void_replies_;
        return true;
    }

    /// A request that has got its reply.
    struct Answered {
        RequestNumber number = 0;
        wire::OpCode op{};
        std::string_view body{};  // of the request; valid until the queue changes
        Instant asked{};
        std::error_code error{};
        std::unique_ptr<Call> call{};  // nullptr: cancelled, or an internal request
        std::unique_ptr<Arming> arming{};
    };
    /// Whether the next reply must have this xid.
    [[nodiscard]] bool expects(Xid xid) const { return !entries_.empty() && entries_.front().xid == xid; }
    /// Removes the first request, whose reply has this error.
    [[nodiscard]] Answered answer(std::error_code error);
    /// Frees the bytes of requests that have a reply.
    void trim();

    struct Cancelled {
        std::unique_ptr<Call> call;
        std::error_code error;  // kNotSent in place of kOperationTimeout, if the server will never get the request
    };
    /// Takes the calls of those of these requests that still wait, and removes the requests that were not sent. Cancel
    /// many together, because each removal copies all bytes. `numbers` are in ascending order.
    [[nodiscard]] std::vector<Cancelled> cancel(const std::vector<RequestNumber>& numbers, std::error_code error);
    /// Appends the requests whose deadline has come to `late`. Returns the first deadline of the others.
    [[nodiscard]] Instant find_late(Instant now, std::vector<RequestNumber>& late) const;
    [[nodiscard]] Calls take_calls();
    /// For the end of the session, after take_calls(): no further request is sent, and no reply sets a watch.
    void abandon();

    struct Rewound {
        Calls lost;                // of the requests that the server may or may not have executed
        std::size_t repeated = 0;  // requests that are sent a second time
    };
    /// Call it when a connection has ended. Keeps for the next connection the callers' requests that were not sent, and
    /// with `retry_reads` also those that are repeatable.
    [[nodiscard]] Rewound rewind(bool retry_reads);
    /// The session has expired, and nothing was sent on this connection. Removes all requests, except with `keep_reads`
    /// the repeatable ones, and returns their calls.
    [[nodiscard]] Calls expire(bool keep_reads);

    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    [[nodiscard]] std::size_t bytes() const { return stream_.size(); }
    /// Whether a request that was sent has no reply yet.
    [[nodiscard]] bool awaits_reply() const { return !entries_.empty() && was_sent(entries_.front()); }
    /// Whether a reply will set a watch of this path for a sink that still listens.
    [[nodiscard]] bool arms(std::string_view path, const EventRouter& router) const;

private:
    struct Entry {
        RequestNumber number = 0;
        std::uint64_t begin = 0;  // of its bytes, length prefix included; a position in the stream of all requests
        std::uint64_t end = 0;
        Instant asked{};
        Instant deadline{};
        std::unique_ptr<Call> call{};  // nullptr: cancelled, or an internal request
        std::unique_ptr<Arming> arming{};
        Xid xid = 0;
        wire::OpCode op{};
        bool repeatable = false;
        bool inherits = false;
        bool guards_next = false;  // a sync for the next request, which fails if the sync fails
        bool guarded = false;      // the previous entry is such a sync
    };
    using Condition = std::function<bool(const Entry&)>;
    /// Whether to keep the frames between requests: pings and identities.
    enum class Between : std::uint8_t { kKeep, kDrop };

    Entry& append(std::string_view frame, wire::OpCode op, Instant now);
    /// Removes the entries for which `which` holds, with their bytes, and returns their calls. None may be sent yet.
    Calls extract(const Condition& which, Between between);
    /// The same between two connections. A guard goes with its request.
    Calls extract_lost(const Condition& lost);
    /// The request for which this sync was sent; nullptr if that request was removed.
    [[nodiscard]] const Entry* guarded_by(const Entry& guard) const;
    [[nodiscard]] Queued view_of(const Entry& entry) const;
    [[nodiscard]] bool was_sent(const Entry& entry) const { return entry.begin < sent_; }

    std::string stream_;  // bytes of requests, starting at position base_
    std::uint64_t base_ = 0;
    std::uint64_t sent_ = 0;       // position of the first byte that is not sent yet; never below base_
    std::deque<Entry> entries_;    // in the order of their numbers and of their bytes
    std::error_code guard_error_;  // of the guard that was answered last, until its request is answered
    std::size_t void_replies_ = 0;
    RequestNumber last_number_ = 0;
    Xid last_xid_ = 0;
};

}  // namespace zabd::client
