// The hard state, the only transitions by which it changes, and which of its saves are not on disk yet. It also holds
// what a later transition needs: the leader's timelines, and the epochs that other members have reported.
//
// Order     A transition changes value() at once, and asks the shell to save it. The shell answers each save once, in
//           order, so counting is enough. A change of the members is pending until its save and all earlier ones are
//           done. It does not wait for later saves.
// Effects   none. A save is the output SaveHardState.
// Invariant The current epoch is not above the accepted one, and neither ever decreases. No transition takes our
//           history away, or makes it a file copy.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "wire/quorum.hpp"
#include "zab/configuration_tracker.hpp"
#include "zab/events.hpp"
#include "zab/options.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

namespace zabd::zab {

/// Our transaction log at the time of a transition: Replica::log_state().
struct LogState {
    Zxid last{};
    Zxid durable{};
    bool rewriting = false;  // see DiskState
};

/// What is saved together with a promise.
struct Acceptance {
    /// The ensemble is new, and has this key. From now on our empty log counts as a history, even if the leader fails.
    std::optional<ClusterSecret> founding_key{};
    /// We have logged nothing since a restore, and take the leader's id.
    std::optional<HistoryId> history_id{};
};

/// The history with which an epoch begins.
struct InitialHistory {
    Zxid last{};
    wire::RecordedEpochs recorded{};
    std::optional<ClusterSecret> key{};  // of our leader. nullopt: key and lineage stay ours
    Lineage lineage{};
    std::chrono::seconds former_timeout{0};
    bool from_exact_snapshot = false;  // which has replaced any fuzzy one
};

class HardStateTracker {
public:
    /// `found` was on disk at the start. `members` outlives this.
    HardStateTracker(const Options& options, HardState found, const ConfigurationTracker& members);

    /// With all transitions so far, whether they are on disk or not.
    [[nodiscard]] const HardState& value() const { return state_; }
    /// We hold a fuzzy snapshot without all the records that make it consistent.
    [[nodiscard]] bool snapshot_incomplete(const LogState& log) const { return log.last < state_.fuzzy_until; }

    [[nodiscard]] bool saving() const { return saves_pending_ != 0; }
    [[nodiscard]] bool saving_members() const { return saves_until_members_ != 0; }
    /// The log must wait: other timelines may still be on disk, or the disk may not show yet that there are tenants. It
    /// holds until no save is pending.
    [[nodiscard]] bool holds_log() const { return holds_log_; }
    /// The oldest pending save is on disk.
    void finish_save();

    /// The timelines of our leader, or ours as the leader. The hard state gets them with the current epoch, or with the
    /// first record or snapshot that needs them.
    [[nodiscard]] const Timelines& leaders_timelines() const { return leaders_timelines_; }
    void follow_timelines(Timelines timelines) { leaders_timelines_ = std::move(timelines); }
    /// We lead, and our first transaction will have this zxid.
    [[gnu::cold]] void begin_timeline(Zxid first, const LogState& log);

    /// The recorded epochs, which end with our current epoch or are empty. They are not persisted: after a restart we
    /// learn them from our peers.
    [[nodiscard]] const wire::RecordedEpochs& recorded() const { return recorded_; }
    void set_recorded(const wire::RecordedEpochs& epochs) {
        recorded_ = epochs.last == state_.current_epoch ? epochs : wire::RecordedEpochs{};
    }
    /// Some member has accepted this epoch: when we lead the next time, ours must be higher.
    void note_epoch(Epoch accepted) { epoch_noted_ = std::max(epoch_noted_, accepted); }
    [[nodiscard]] Epoch epoch_noted() const { return epoch_noted_; }

    // The transitions. Each saves the hard state once at most.

    /// Discovery: we refuse all lower epochs from now on. Requires that we know of no higher one.
    [[gnu::cold]] void accept_epoch(Epoch epoch, const Acceptance& acceptance, const LogState& log, Outputs& out);
    /// Synchronisation: the accepted epoch becomes the current one, with the leader's members and timelines. Requires
    /// that its initial history is durable, because our votes now claim to have it (hazard Z-01).
    [[gnu::cold]] void enter_epoch(Epoch epoch, const InitialHistory& initial, const LogState& log, Outputs& out);
    /// A standalone server has no epoch to enter, so its history counts from its first start. If it begins a
    /// history, its zxids have an epoch beyond `above`.
    [[gnu::cold]] void begin_standalone(Epoch above, Outputs& out);
    /// At the start of a member. A directory on which only an unused standalone server has run, such as the package's,
    /// then counts as empty. Otherwise a quorum of these would begin an ensemble without the other voters.
    void forget_unused_history(const LogState& log);
    /// Our history must not serve any more (succession.hpp).
    [[gnu::cold]] void fence(Outputs& out);
    [[gnu::cold]] void rotate_key(const ClusterSecret& key, Outputs& out);
    /// A fuzzy snapshot is about to be installed. Our history is incomplete until complete_fuzzy_snapshot().
    [[gnu::cold]] void expect_fuzzy_snapshot(Outputs& out);
    /// The records up to the end of our history make that snapshot consistent.
    [[gnu::cold]] void complete_fuzzy_snapshot(const LogState& log, Outputs& out);
    /// Saves and reports the members, if they have changed. Call it after every change of the ConfigurationTracker.
    void save_members(Outputs& out);
    /// Records whether a ZooKeeper server is a member, for the transactions from here on.
    void set_mixed(bool mixed, const LogState& log, Outputs& out);
    /// Saves the entries of the other members, if they have changed.
    void save_member_support(const MemberSupport& known, Outputs& out);
    /// Saves HardState::has_tenants, if it changes.
    [[gnu::cold]] void set_has_tenants(bool has_tenants, Outputs& out);
    /// Gives a migrated history its id, if that is due. Only while we serve, with the key that a quorum has. Returns
    /// whether it did.
    bool assign_history_id(const LogState& log, Outputs& out) {
        return !std::exchange(history_id_checked_, log.last != Zxid{}) && assign_due_history_id(log.last, out);
    }
    /// We serve, so a leader has confirmed our history: it is not provisional any more.
    void confirm_history(Outputs& out);
    /// Our log is about to get this zxid. Saves the leader's timelines if the hard state lacks the one that wrote it.
    void save_timelines_for(Zxid zxid, Outputs& out);

private:
    void save(const HardState& state, Outputs& out);
    bool assign_due_history_id(Zxid last, Outputs& out);
    void assert_invariants() const;

    const ConfigurationTracker& members_;
    ServerId self_;
    HardState state_;
    int saves_pending_ = 0;
    int saves_until_members_ = 0;  // so many saves must finish before the members are on disk
    bool holds_log_ = false;
    std::optional<std::uint64_t> revision_saved_;  // of the members
    bool history_id_checked_ = false;              // no id can become due before the hard state changes
    Timelines leaders_timelines_;
    std::uint64_t timeline_seed_;
    std::uint64_t timelines_begun_ = 0;
    wire::RecordedEpochs recorded_;
    Epoch epoch_noted_ = 0;
};

}  // namespace zabd::zab
