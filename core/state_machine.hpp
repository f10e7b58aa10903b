// The replicated state: tree, sessions and quotas. Only committed transactions and a leader's snapshot change it.
//
// Rules     - The end of a session with many ephemerals takes several calls of apply(). Meanwhile the state is
//             inconsistent: nothing may be read from it, prepared against it, or put into the checkpoint.
//           - A leader's snapshot replaces the state once the snapshot is durable, and zxid_applied() may then go back.
//             Until then no transaction is applied, and the checkpoint gets no images.
//           - Eviction frees the tree to get memory for a snapshot. Sessions, zxid_applied() and stats() stay.
// Errors    A transaction that does not fit the history is a broken invariant, and stops the process.
// Invariant In any role, the state holds the committed transactions up to zxid_applied(), in order and without a gap.
//           Proposals never touch it (proposer.hpp), so losing a leader or truncating the log undoes nothing here. Only
//           a ZooKeeper leader's fuzzy snapshot may hold later transactions too (znode::ApplyMode).
#pragma once

#include "base/bytes.hpp"
#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/ensemble/snapshot_receiver.hpp"
#include "core/image_collector.hpp"
#include "core/options.hpp"
#include "core/outputs.hpp"
#include "core/status.hpp"
#include "core/work.hpp"
#include "session/tracker.hpp"
#include "wire/txns.hpp"
#include "znode/apply.hpp"
#include "znode/compaction.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <utility>

namespace zabd::core {

/// A transaction that zab has delivered.
struct Committed {
    Zxid zxid;
    Bytes txn;
    znode::ApplyMode mode{};  // as it was at the delivery
};

/// A transaction, or a slice of one, that has just changed the tree. StateMachine::changes() says how.
struct Applied {
    wire::TxnHeader header;
    Zxid before;           // the transaction before it
    bool exact = true;     // its changes tell exactly which events it has caused
    bool complete = true;  // false: more slices follow
    bool expired = false;  // it ends a session that this leader has expired
};

/// The metrics of the tree when it was last consistent.
struct TreeStats {
    std::size_t nodes = 0;
    std::size_t ephemerals = 0;
    std::uint64_t approximate_bytes = 0;
    std::uint64_t digest = 0;
};

/// The tree's digest over time: samples for members to compare, and the check against a ZooKeeper leader's.
class Digests {
public:
    /// After each transaction that has fitted the tree exactly.
    void sample(DigestSample now) {
        constexpr std::size_t kSamplesMax = 1024;
        constexpr Counter kInterval = 128;
        if (now.zxid.counter() % kInterval != 0) return;
        samples_.push_back(now);
        if (samples_.size() > kSamplesMax) samples_.pop_front();
    }
    /// With the digest that a ZooKeeper leader has sent in `txn`, if there is one. A mismatch is counted, and reported
    /// once. It is no reason to stop: ZooKeeper's own servers only count it too.
    void compare(DigestSample now, std::string_view txn, Outputs& out);
    void forget_samples() { samples_.clear(); }

    [[nodiscard]] const std::deque<DigestSample>& samples() const { return samples_; }
    [[nodiscard]] std::uint64_t compared() const { return compared_; }
    [[nodiscard]] std::uint64_t mismatches() const { return mismatches_; }

private:
    std::deque<DigestSample> samples_;
    std::uint64_t compared_ = 0;
    std::uint64_t mismatches_ = 0;
};

class StateMachine {
public:
    /// The references outlive this. `fresh`: the checkpoint has nothing of `first` yet.
    StateMachine(const Options& options, Work& work, session::Tracker& sessions, Replacement first, bool fresh);

    /// Applies the transaction after zxid_applied(), or a slice of it. Call it with the same transaction until the
    /// result is complete.
    [[nodiscard]] Applied apply(const Committed& committed, const HardState& hard_state, Outputs& out);
    /// The changes of the last apply(). They point into the transaction's bytes.
    [[nodiscard]] const znode::Changes& changes() const { return changes_; }
    [[nodiscard]] bool is_consistent() const { return !session_end_; }
    /// False: the end of a session with these ephemerals is applied in slices.
    [[nodiscard]] bool fits_one_slice(znode::EphemeralUsage usage) const;

    // --- changes without a transaction; each server makes them for itself, and none affects the digest ---
    /// A ZooKeeper server knows no other passwords. Sessions that are open while one is a member keep them until they
    /// end.
    void accept_zookeeper_passwords();
    /// Sets /zookeeper/config, if it exists and has another text.
    void set_config(std::string_view text, WallTime time);
    /// See Compact. Does nothing while the state is inconsistent.
    void compact(std::size_t nodes, Outputs& out);

    // --- the checkpoint ---
    /// The changes since the last call, if there are any and the state may be put.
    [[nodiscard]] std::optional<StateImages> take_images(Instant now);
    [[nodiscard]] const ImageCollector& images() const { return images_; }
    /// Asks for the snapshot on disk. finish_replacement() follows once it is durable there.
    void begin_replacement(Replacement replacement, Outputs& out);
    void finish_replacement();
    [[nodiscard]] bool awaits_replacement() const { return replacement_.has_value(); }
    /// Until finish_replacement(), state() is an empty stand-in, which must reach neither clients nor the checkpoint.
    void evict_tree();
    [[nodiscard]] bool evicted() const { return evicted_.has_value(); }
    /// How often a snapshot has replaced the state. Node ids from before a replacement are meaningless after it.
    [[nodiscard]] std::uint64_t replacements() const { return replacements_; }

    /// Moves the state out, for another StateMachine. Take the images first.
    [[nodiscard]] Replacement release() && {
        return {std::move(state_), std::move(sessions_).release(), zxid_applied_};
    }

    [[nodiscard]] Zxid zxid_applied() const { return zxid_applied_; }
    [[nodiscard]] const znode::State& state() const { return state_; }
    [[nodiscard]] const session::Table& sessions() const { return sessions_.table(); }
    [[nodiscard]] TreeStats stats() const;
    /// What tree, ACLs and sessions take in memory, roughly.
    [[nodiscard]] std::uint64_t memory_bytes() const;
    [[nodiscard]] const Digests& digests() const { return digests_; }

    /// O(n), for tests and the simulator.
    void check_invariants() const;

private:
    [[nodiscard]] std::size_t nodes_per_slice() const;
    /// Begins to apply the transaction in slices, if it ends a session with many ephemerals.
    void begin_slices_if_many(const wire::TxnHeader& header, std::string_view body);
    /// True: the transaction is complete.
    [[nodiscard]] bool apply_slice();
    void collect_images();
    /// Once for each percent, from znode::kSequenceWarningPercent on.
    void warn_of(znode::Inventory::SequenceUse fullest, Outputs& out);
    void apply_to_sessions(const wire::TxnHeader& header, std::string_view body, const HardState& hard_state);

    const Options& options_;
    Work& work_;
    znode::State state_;
    session::Tracker& sessions_;
    Zxid zxid_applied_;
    znode::Changes changes_;
    /// A transaction is half applied.
    struct SlicedSessionEnd {
        znode::SessionEnd slices;
        TreeStats before;
    };
    std::optional<SlicedSessionEnd> session_end_;
    ImageCollector images_;
    znode::Compaction compaction_;
    Digests digests_;
    std::optional<Replacement> replacement_;
    std::optional<TreeStats> evicted_;
    std::uint64_t replacements_ = 0;
    std::pair<unsigned, NodeId> sequence_warned_{};  // percent and node
};

}  // namespace zabd::core
