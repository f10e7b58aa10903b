// A member that finds its data old, damaged or different moves them to quarantine, and gets the state from its leader.
//
// Reports   (backup/member_review.hpp) are at the end of each notification, so a member learns that it is an old copy before
//           its core sees a vote. Members that send them also get one in each round.
// Limit     Damage and differences are repaired once a day at most: their cause may stay, and each quarantine takes room.
// Threads   All calls come on the io thread.
#pragma once

#include "backup/member_review.hpp"
#include "core/imported_state.hpp"
#include "server/data_access.hpp"

#include <chrono>

namespace zabd::server {

/// What a server passes on to itself when it starts again after a repair.
struct LastRepair {
    std::uint64_t count = 0;
    std::optional<std::chrono::steady_clock::time_point> at;
    std::string refusal;                                   // why it must not start again; empty: it may
    std::shared_ptr<const core::ImportedState> odd_state;  // until its differences are logged
};

class SelfRepair {
public:
    /// Before the core starts. The references must outlive the object. `reopen`: as DataAccess::reopen(), after this turn.
    SelfRepair(const Config& config, const core::Core& core, const HardState& hard_state, LastRepair& last,
               std::function<void(DataAccess::Work)> reopen);

    /// The frame to send. With an empty notification it is a report alone.
    [[nodiscard]] std::string with_report(ServerId to, std::string_view notification) const;
    /// Returns what the core gets of the frame; empty: nothing.
    std::string_view on_frame(ServerId from, std::string_view frame);
    /// Another kind of server may be at the end of the next link.
    void on_link_change(ServerId peer) { reporting_.erase(peer); }
    /// `damage`: of this member's files, or empty. Returns the members that get a report now.
    std::set<ServerId> on_tick(const std::string& damage);

    void add_figures(CheckFigures& figures) const;

private:
    [[nodiscard]] backup::Standing standing_at(Zxid zxid) const;
    void begin_round(bool damaged);
    void on_old_copy(const std::string& why);
    void repair(const std::string& why, bool keeps_state);

    const Config& config_;
    const core::Core& core_;
    const HardState& hard_state_;
    LastRepair& last_;
    std::function<void(DataAccess::Work)> reopen_;
    backup::MemberReview review_;
    std::optional<backup::Standing> start_;  // if this member had a history, until it has served
    std::set<ServerId> reporting_;
    std::chrono::steady_clock::time_point round_at_;
    bool repairing_ = false;
};

}  // namespace zabd::server
