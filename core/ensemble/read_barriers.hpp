// Barriers for linearizable reads without a session, as the HTTP API makes them.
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

    void add() { waiting_.push_back({.since = core_.now.monotonic}); }
    /// The syncs in flight are lost.
    void leader_lost() { submitted_ = 0; }
    /// After each input, before and after the syncs are released.
    void submit(Outputs& out);
    void release(Outputs& out);

private:
    struct Barrier {
        Instant since{};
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
