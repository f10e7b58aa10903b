// Session timing: when to ping, when to disconnect from an unresponsive server, and the earliest possible expiry.
//
// Effects   none. The time is an argument.
// Rules     The client pings a third of the session's timeout after the latest request that was answered, with one ping
//           at a time. So it also pings while the server holds its requests. It disconnects after two thirds without
//           receiving, so that one third remains to find another server. If the client itself has stalled and pinged
//           late, the server still gets a tenth for its reply.
// Time      A reply proves only that the server received the request, at some time after it was made. So the deadline
//           counts from when the request was made, not from the reply.
// Threads   timeout() and session_deadline() are thread-safe.
#pragma once

#include "base/assert.hpp"
#include "base/time.hpp"
#include "client/types.hpp"

#include <algorithm>
#include <atomic>
#include <optional>

namespace zabd::client {

class Heartbeat {
public:
    /// `requested` is the timeout until a server has granted one.
    explicit Heartbeat(Millis requested) : timeout_(requested) {}

    void connected(Instant now) {
        last_received_ = last_sent_ = now;
        pinged_.reset();
    }
    /// The server has accepted the connect request, which is all that was sent on this connection.
    void granted(Millis timeout) {
        ZABD_ASSERT(timeout > Millis(0));
        timeout_ = timeout;
        last_acknowledged_ = last_sent_;
    }
    void received(Instant now) { last_received_ = now; }
    void sent(Instant now) { last_sent_ = now; }
    /// The server has replied to a request that was made at `asked`.
    void answered(Instant asked) { last_acknowledged_ = std::max(last_acknowledged_.load(), asked); }

    [[nodiscard]] bool ping_due(Instant now) const { return !pinged_ && now >= ping_at(); }
    [[nodiscard]] bool awaits_ping_reply() const { return pinged_.has_value(); }
    void pinged(Instant now) {
        ZABD_ASSERT(!pinged_);
        pinged_ = now;
    }
    /// Ignores the reply if no ping is outstanding.
    void ping_answered() {
        if (pinged_) answered(*pinged_);
        pinged_.reset();
    }
    /// When server_is_silent() becomes true, unless bytes are received before.
    [[nodiscard]] Instant silent_at() const {
        const auto usual = last_received_ + timeout() * 2 / 3;
        return pinged_ ? std::max(usual, *pinged_ + timeout() / 10) : usual;
    }
    [[nodiscard]] bool server_is_silent(Instant now) const { return now >= silent_at(); }
    /// When ping_due() or server_is_silent() becomes true, unless bytes are received before.
    [[nodiscard]] Instant next_wakeup() const { return pinged_ ? silent_at() : std::min(silent_at(), ping_at()); }

    [[nodiscard]] Millis timeout() const { return timeout_; }
    [[nodiscard]] Instant session_deadline() const { return last_acknowledged_.load() + timeout(); }

private:
    [[nodiscard]] Instant ping_at() const { return last_acknowledged_.load() + timeout() / 3; }

    std::atomic<Millis> timeout_;
    Instant last_received_{};                   // when the last bytes were received
    Instant last_sent_{};                       // when the last bytes were sent
    std::optional<Instant> pinged_;             // when the ping was made that has no reply yet
    std::atomic<Instant> last_acknowledged_{};  // when the latest answered request was made
};

}  // namespace zabd::client
