// Whose history the other voters have, compared with ours, by their last notifications (branches.hpp).
//
// Foreign   By following a server of another ensemble, or of a forked branch, we would lose our history. It gets no
//           vote, and we do not follow it.
// Archive   Nor does a server that lacks what the archive has, be it we ourselves. A rightful leader lacks nothing that
//           is committed.
// Choice    If we are behind two branches, we could follow either. We pass over a candidate that the other branch leaves
//           without a quorum, or our vote might be missing on both sides.
// Sibling   A server that was restored from the same state by another command gets no vote once it has written.
// Empty     A server without records has nothing to lose, so nobody is foreign to it.
// Reports   The operator hears of each such server, and again after ten minutes at the earliest.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/bootstrap.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/events.hpp"

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zab {

class PeerTimelines {
public:
    /// `heard` has the last message of each voter, and outlives this.
    PeerTimelines(ServerId self, const Bootstrap& heard, std::vector<Branch> archived)
        : self_(self), heard_(heard), archived_(std::move(archived)) {}

    /// We begin a round with this history.
    void begin(const HistoryIdentity& identity, Epoch current_epoch, bool has_records);
    /// We serve in that epoch, so our history is of its ensemble.
    void established(const HistoryIdentity& identity, Epoch epoch);

    [[nodiscard]] const HistoryIdentity& identity() const { return identity_; }
    [[nodiscard]] bool foreign(ServerId server) const { return match_of(server) == HistoryMatch::kForeign; }
    [[nodiscard]] bool may_lead(ServerId server) const { return !foreign(server) && !behind_archive(server); }
    /// Whether we may vote for the server that `vote` names. `own`: our vote for ourselves.
    [[nodiscard]] bool may_elect(const Vote& vote, const Vote& own) const;
    /// A foreign server has last said that it serves.
    [[nodiscard]] bool outvoted() const;
    /// nullptr: another server that has no timelines, or was not heard.
    [[nodiscard]] const Branch* branch_of(ServerId server) const;
    /// Whether the voter would promise nothing to the candidate, as far as their timelines tell.
    [[nodiscard]] bool refuses(ServerId voter, ServerId candidate) const;
    /// Whole sentences, each after a space: what keeps us from electing somebody.
    [[nodiscard, gnu::cold]] std::string why_blocked() const;
    /// Tells the operator if the server is foreign, or a sibling. Call it when the server gets no vote.
    [[gnu::cold]] void report(Instant now, ServerId server, std::vector<Output>& out);

private:
    [[nodiscard]] HistoryMatch match_of(ServerId server) const;
    [[nodiscard]] bool behind_archive(ServerId server) const;
    [[nodiscard]] std::string why_foreign(ServerId server) const;

    ServerId self_;
    const Bootstrap& heard_;
    std::vector<Branch> archived_;  // until we have served
    HistoryIdentity identity_;
    Epoch current_epoch_ = 0;
    bool has_records_ = false;  // our history is not empty
    std::map<ServerId, Instant> reported_at_;
};

}  // namespace zabd::zab
