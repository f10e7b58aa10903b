// Compares our timelines with those in the other voters' last notifications (branches.hpp), to keep an election from
// joining different clusters or forked histories.
//
// - A server with another cluster ID, or with a forked branch, is foreign. Following it would overwrite our history. So
//   we neither vote for it nor follow it.
// - The same holds for any server that is behind the archive, including this one: a valid leader has every committed
//   transaction.
// - If we are behind two forked branches, we could follow either. We skip a candidate that cannot get a quorum because
//   of the fork, or both sides might lack our vote.
// - A sibling is a server that was restored from the same state by another command. It gets no vote once it has
//   written.
// - A server without records has nothing to lose, so nobody is foreign to it.
// - Each foreign server or sibling is logged, at most once in ten minutes.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/bootstrap.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/events.hpp"
#include "zab/evidence.hpp"

#include <map>
#include <string>
#include <vector>

namespace zabd::zab {

class PeerTimelines {
public:
    /// `heard` has the last message of each voter, and outlives this.
    PeerTimelines(ServerId self, const Bootstrap& heard) : self_(self), heard_(heard) {}

    /// We begin a round with this history.
    void begin(const HistoryIdentity& identity, Epoch current_epoch, bool has_records, ArchiveEnds archived);
    /// We serve in that epoch, so our history is of its ensemble.
    void established(const HistoryIdentity& identity, Epoch epoch);

    [[nodiscard]] const HistoryIdentity& identity() const { return identity_; }
    [[nodiscard]] bool foreign(ServerId server) const { return match_of(server) == HistoryMatch::kForeign; }
    [[nodiscard]] bool may_lead(ServerId server) const { return !foreign(server) && !behind_archive(server); }
    /// Whether we may vote for the server that `vote` names. `own`: our vote for ourselves.
    [[nodiscard]] bool may_elect(const Vote& vote, const Vote& own) const;
    /// A foreign server is serving, according to its last notification.
    [[nodiscard]] bool foreign_server_serves() const;
    /// nullptr: another server that has no timelines, or was not heard.
    [[nodiscard]] const Branch* branch_of(ServerId server) const;
    /// Whether the voter would refuse the candidate's epoch, judged by their timelines.
    [[nodiscard]] bool refuses(ServerId voter, ServerId candidate) const;
    /// What keeps us from electing a leader, as sentences that each begin with a space.
    [[nodiscard, gnu::cold]] std::string why_blocked() const;
    /// Logs a warning if the server is foreign, or a sibling. Call it when the server gets no vote.
    [[gnu::cold]] void report(Instant now, ServerId server, std::vector<Output>& out);

private:
    [[nodiscard]] HistoryMatch match_of(ServerId server) const;
    [[nodiscard]] bool behind_archive(ServerId server) const;
    [[nodiscard]] std::string why_foreign(ServerId server) const;

    ServerId self_;
    const Bootstrap& heard_;
    ArchiveEnds archived_;
    HistoryIdentity identity_;
    Epoch current_epoch_ = 0;
    bool has_records_ = false;  // our history is not empty
    std::map<ServerId, Instant> reported_at_;
};

}  // namespace zabd::zab
