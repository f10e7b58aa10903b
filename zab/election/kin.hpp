// Whose history the other voters have, compared with ours, by their last notifications (ensemble_id.hpp).
//
// Foreign   By following a server of another ensemble we would lose our history. It gets no vote, and we do not follow
//           it.
// Sibling   A server that was restored from the same state by another command gets no vote once it has written.
// Empty     A server without records has nothing to lose, so nobody is foreign to it.
// Reports   The operator hears of each such server, and again after ten minutes at the earliest.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "zab/election/new_ensemble.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/events.hpp"

#include <map>
#include <vector>

namespace zabd::zab {

class Kin {
public:
    /// `heard` has the last message of each voter, and outlives this.
    explicit Kin(const NewEnsemble& heard) : heard_(heard) {}

    /// We begin a round with this history.
    void begin(const HistoryIdentity& identity, Epoch current_epoch, bool has_records);
    /// We serve in that epoch, so our history is of its ensemble.
    void established(const HistoryIdentity& identity, Epoch epoch);

    [[nodiscard]] const HistoryIdentity& identity() const { return identity_; }
    [[nodiscard]] bool foreign(ServerId server) const { return kinship_of(server) == Kinship::kForeign; }
    /// Whether we may vote for the server that `vote` names. `own`: our vote for ourselves.
    [[nodiscard]] bool may_elect(const Vote& vote, const Vote& own) const;
    /// The server is foreign, or a sibling that gets no vote.
    [[gnu::cold]] void report(Instant now, ServerId server, std::vector<Output>& out);

private:
    [[nodiscard]] Kinship kinship_of(ServerId server) const;

    const NewEnsemble& heard_;
    HistoryIdentity identity_;
    Epoch current_epoch_ = 0;
    bool has_records_ = false;  // our history is not empty
    std::map<ServerId, Instant> reported_at_;
};

}  // namespace zabd::zab
