// Barriers for linearizable reads without a session, as the HTTP API makes them, and for logins with a new token.
//
// A barrier is a sync (syncs.hpp) that belongs to no connection. When it passes, this server has applied every write
// that any member acknowledged before the barrier arrived.
//
// Order     Barriers end in the order of their arrival. If the leader is lost, they wait for the next one.
// Time      A barrier fails once the member has been without a quorum for kOutageMax, or after kWaitMax.
#pragma once

#include "core/context.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/request_router.hpp"

#include <cstddef>
#include <deque>

namespace zabd::core {

class ReadBarriers {
public:
    static constexpr Millis kOutageMax{2000};  // longer than an election
    static constexpr Millis kWaitMax{5000};

    /// The references outlive this.
    ReadBarriers(const CoreView& core, const MemberRole& role, RequestRouter& router)
        : core_(core), role_(role), router_(router) {}

    /// Without `login`, ReadBarrierEnded answers it.
    void add(ConnectionId login = ConnectionId::kNone) {
        waiting_.push_back({.since = core_.now.monotonic, .login = login});
    }
    /// The syncs in flight are lost.
    void leader_lost() { submitted_ = 0; }
    /// After each input, before and after the syncs are released.
    void submit(Outputs& out);
    /// Calls finish_login(ConnectionId, bool passed) for those of logins.
    void release(Outputs& out, auto&& finish_login) {
        while (!waiting_.empty()) {
            const bool passed = submitted_ != 0 && router_.syncs().passed(waiting_.front().group);
            if (!passed && !has_expired(waiting_.front())) return;
            const auto login = waiting_.front().login;
            waiting_.pop_front();
            if (submitted_ != 0) --submitted_;
            if (login != ConnectionId::kNone) {
                finish_login(login, passed);
            } else {
                out.items.emplace_back(ReadBarrierEnded{passed});
            }
        }
    }

private:
    struct Barrier {
        Instant since{};
        ConnectionId login = ConnectionId::kNone;
        Syncs::Group group = 0;  // once it is submitted
    };
    [[nodiscard]] bool has_expired(const Barrier& barrier) const;

    CoreView core_;
    const MemberRole& role_;
    RequestRouter& router_;
    std::deque<Barrier> waiting_;
    std::size_t submitted_ = 0;  // the oldest of them, to the present leader
};

}  // namespace zabd::core
