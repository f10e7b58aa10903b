// The first stage: decides when a client's frame may be executed, and holds it until then.
//
// Order     A client's frames are admitted in the order of their arrival, each after the client's events. Only a ping
//           may overtake (dispatcher.hpp), when it arrives or later.
// Rules     - A frame needs a lease (availability.hpp), and must pass its tenants' rate limits (limiter.hpp).
//           - A client's requests wait while its send buffer is full (replies.hpp), so they are executed as fast as it
//             reads. Replies above Options::large_answer_bytes also wait for space in SendBuffers.
//           - A read after pending requests needs a reserve for its reply (request_order.hpp). It also waits while all
//             clients together have Options::outstanding_max requests pending.
//           - A write needs credit in the member's window (write_window.hpp). Clients that wait for credit get equal
//             numbers of bytes, so a client that writes little goes first.
// Bounds    The shell stops reading from a client with a long queue. No client is paused for what others have sent.
#pragma once

#include "core/clients/availability.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/limiter.hpp"
#include "core/clients/lock_delay.hpp"
#include "core/clients/reads.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/clients/scheduler.hpp"
#include "core/context.hpp"
#include "core/ensemble/request_router.hpp"
#include "core/request.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

namespace zabd::core {

class Admission {
public:
    /// The references outlive this.
    Admission(const CoreContext& core, PipelineThrottle throttle, const MemberRole& role, const RequestRouter& router,
              Availability& availability, Limiter& limiter, LockDelay& lock_delay, const RequestOrder& order,
              Replies& replies, Scheduler& scheduler)
        : core_(core),
          throttle_(throttle),
          role_(role),
          router_(router),
          availability_(availability),
          limiter_(limiter),
          lock_delay_(lock_delay),
          order_(order),
          replies_(replies),
          scheduler_(scheduler) {}

    /// True: the caller executes the frame that has just arrived.
    [[nodiscard]] bool admit(Client& client, std::string_view frame, Outputs& out);
    void hold(Client& client, std::string_view frame);
    /// In the client's turn: a frame that the caller executes. nullopt: the client is woken when there may be one.
    [[nodiscard]] std::optional<HeldFrame> admit_held(Client& client, Outputs& out);
    /// The oldest held ping, ahead of the frames before it. O(those frames).
    [[nodiscard]] HeldFrame take_ping(Client& client);
    /// Pauses or resumes the client. Call it after each of its frames and turns.
    void update_pause(Client& client, Outputs& out);
    /// The connection has ended.
    void release(Client& client);

    /// A client waits for credit, and there is some.
    [[nodiscard]] bool can_grant_credit() const {
        return !credit_queue_.empty() && router_.window().has_credit() &&
               !(role_.leads() && core_.pipeline.proposer().awaits_log_space());
    }
    /// The next such client. From begin_grant() to end_grant(), its writes are admitted up to its quantum.
    [[nodiscard]] FairQueue::Turn next_for_credit() { return credit_queue_.next(); }
    void begin_grant(Client& client);
    void end_grant(Client& client, const FairQueue::Turn& turn);

    /// See HotRestarting. The caller wakes the clients.
    void set_hot_restarting(bool now) { hot_restarting_ = now; }

    [[nodiscard]] std::size_t frames_held() const { return frames_held_; }
    [[nodiscard]] bool any_awaits_credit() const { return !credit_queue_.empty(); }
    /// The bytes of held frames that exceed each client's allowance, summed over all clients.
    [[nodiscard]] std::size_t excess_bytes() const { return excess_bytes_; }
    [[nodiscard]] const std::set<ConnectionId>& paused() const { return paused_; }

private:
    /// For the client's next frame. False: the frame is blocked, and the client is woken when that changes.
    [[nodiscard]] bool may_execute(Client& client, std::string_view frame, Outputs& out);
    [[nodiscard]] bool may_connect(Client& client, Outputs& out);
    [[nodiscard]] bool may_write(Client& client, wire::OpCode op, std::size_t bytes);
    [[nodiscard]] bool may_answer(const Client& client, const Request& request, ReadSize size);
    [[nodiscard]] bool writes_suspended() const;
    [[nodiscard]] bool queue_is_full(const Client& client) const;

    [[nodiscard]] HeldFrame take_front(HeldFrames& held);
    void await_credit(Client& client, std::uint64_t cost);
    void set_held_bytes(HeldFrames& held, std::size_t bytes);

    CoreContext core_;
    PipelineThrottle throttle_;
    const MemberRole& role_;
    const RequestRouter& router_;
    Availability& availability_;
    Limiter& limiter_;
    LockDelay& lock_delay_;
    const RequestOrder& order_;
    Replies& replies_;
    Scheduler& scheduler_;

    FairQueue credit_queue_;
    /// From begin_grant() to end_grant().
    struct Grant {
        std::uint64_t quantum = 0;  // bytes
        std::uint64_t spent = 0;
        std::optional<std::uint64_t> next_cost{};  // of the write at which the client has to wait again
    };
    std::optional<Grant> grant_;
    std::size_t frames_held_ = 0;
    std::size_t excess_bytes_ = 0;
    bool hot_restarting_ = false;
    std::set<ConnectionId> paused_;
};

}  // namespace zabd::core
