// The path of a transaction on this server: prepared and proposed (if this server leads), logged, committed, applied,
// and put into the checkpoint.
//
// The Proposer makes transactions, zab orders them, and the StateMachine applies them. This class passes each
// transaction from one to the next.
//
// Rules     A leader proposes only if its log holds nothing but the applied transactions and its own proposals in
//           flight. So each transaction is prepared against exactly the history that it will follow.
// Order     - Transactions are applied in zxid order, one at a time. on_applied is called after each, and sees exactly
//             the state at that zxid. Transactions wait while the work budget is used up (Unapplied).
//           - Outputs of zab are executed first in, first out. If executing an output submits a transaction, the new
//             outputs come after those that are already waiting, as they do on each link.
// Errors    A log that does not fit its own history is a broken invariant, and stops the process.
// Invariant applied <= committed <= proposed, and durable <= proposed. A quorum may be faster or slower than our disk,
//           but only a learner applies what is not durable (Unlogged). While a snapshot is being installed, the old
//           state may be ahead of the new log.
#pragma once

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "core/inputs.hpp"
#include "core/log_times.hpp"
#include "core/outputs.hpp"
#include "core/proposer.hpp"
#include "core/queue_meter.hpp"
#include "core/recovered.hpp"
#include "core/state_machine.hpp"
#include "core/state_memory_budget.hpp"
#include "core/work.hpp"
#include "session/tracker.hpp"
#include "zab/events.hpp"
#include "zab/quorum_peer.hpp"
#include "znode/apply.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::core {

/// Transactions that zab has delivered and that are not applied yet. They wait here if the work budget runs out.
///
/// Order     zab emits RoleChanged right after it has delivered the committed history. It is deferred here, so that the
///           server serves only once those transactions are applied.
/// Bounds    what zab delivers in one step. It is told to deliver no more while anything waits here.
class Unapplied {
public:
    void push(Committed committed) { queue_.push_back(std::move(committed)); }
    void pop() {
        queue_.pop_front();
        if (role_) --before_role_;
    }
    [[nodiscard]] bool empty() const { return queue_.empty(); }
    [[nodiscard]] const Ring<Committed>& queue() const { return queue_; }

    /// Requires that transactions wait.
    void defer(zab::RoleChanged serving) {
        ZABD_ASSERT(!queue_.empty());
        role_ = std::move(serving);
        before_role_ = queue_.size();
    }
    /// The role has ended before it was served.
    void drop_role() { role_.reset(); }
    /// Call it after each pop().
    [[nodiscard]] std::optional<zab::RoleChanged> take_role_if_due() {
        return role_ && before_role_ == 0 ? std::exchange(role_, std::nullopt) : std::nullopt;
    }

private:
    Ring<Committed> queue_;
    std::optional<zab::RoleChanged> role_;
    std::size_t before_role_ = 0;
};

/// What a learner has applied before it was durable in its own log.
///
/// Rules     The log is written ahead: nothing on disk, and nothing that other members remember of this one, may show a
///           transaction that a power cut can take from the log (hazard Z-14).
/// Bounds    zab delivers early only what its window holds.
class Unlogged {
public:
    /// The transaction at `zxid` is not durable, and is about to change the state `before`.
    void add(Zxid zxid, zab::DigestSample before) {
        ZABD_ASSERT(before.zxid < zxid);
        transactions_.push_back({zxid, before});
    }
    /// release() passes them to the checkpoint, in order.
    void hold(StateImages images) { images_.push_back(std::move(images)); }

    void release(Zxid durable, Outputs& out) {
        while (!transactions_.empty() && transactions_.front().zxid <= durable) transactions_.pop_front();
        for (; !images_.empty() && images_.front().zxid <= durable; images_.pop_front())
            out.items.emplace_back(PutCheckpoint{std::move(images_.front())});
    }

    [[nodiscard]] bool empty() const { return transactions_.empty() && images_.empty(); }
    /// nullopt: the present state is durable.
    [[nodiscard]] std::optional<zab::DigestSample> last_durable_state() const {
        return transactions_.empty() ? std::nullopt : std::optional(transactions_.front().before);
    }

private:
    struct Transaction {
        Zxid zxid;
        zab::DigestSample before;
    };
    Ring<Transaction> transactions_;
    std::deque<StateImages> images_;
};

/// Backpressure: how fast transactions are applied while watch notifications fall behind.
enum class Pace : std::uint8_t { kFull, kOnePerStep, kNone };

class Pipeline {
public:
    /// Called with each encoded transaction, in the state just before it.
    using OnApplying = std::function<void(std::string_view txn, Outputs& out)>;
    /// Called after each transaction, or slice of one. Meanwhile StateMachine::changes() is valid.
    using OnApplied = std::function<void(const Applied& applied, Outputs& out)>;
    /// Called for the outputs of zab that do not concern the history: links, roles, sessions.
    using OnOutput = std::function<void(zab::Output&& output, Outputs& out)>;

    /// What the pipeline shares with the rest of the core. All of it outlives the pipeline.
    struct Shared {
        const Options& options;
        const StateMemoryBudget& memory_budget;
        session::Tracker& sessions;  // empty: it gets the recovered sessions
        Work& work;
        QueueMeter& meter;  // the pipeline only reports to these two
        LogTimes& log_times;
    };
    Pipeline(const Shared& shared, Recovered recovered, OnApplying on_applying, OnApplied on_applied,
             OnOutput on_output);

    /// The time that zab gets with its inputs from now on.
    void set_time(Instant now) { now_ = now; }
    /// Gives zab an input and executes its outputs before it returns. A call from within a callback only queues
    /// them: the outer call executes them.
    void step_zab(const zab::Input& input, Outputs& out);
    [[nodiscard]] bool has_pending_outputs() const { return executing_ || !zab_outputs_.empty(); }
    [[nodiscard]] const zab::QuorumPeer& zab() const { return zab_; }
    [[nodiscard]] bool standalone() const { return standalone_; }

    // --- proposals ---
    /// Prepares one transaction and proposes it. Call it only while zab accepts proposals, and may_prepare().
    void submit(const Requester& requester, const Proposer::Operation& operation, Outputs& out);
    /// This server has lost the leadership: forget its proposals in flight. They may still be committed, or not.
    void discard_proposals() { proposer_.discard(); }
    [[nodiscard]] bool may_prepare() const { return !proposals_paused_ && proposer_.may_prepare(); }
    /// Meanwhile may_prepare() is false.
    void pause_proposals(bool paused) { proposals_paused_ = paused; }
    [[nodiscard]] bool may_reconfig(const Requester& requester) { return proposer_.may_reconfig(requester); }
    /// Why the first tenant cannot be added, with the remedy. Empty: every member would enforce it.
    [[nodiscard]] std::string why_no_tenants() const;
    /// The ensemble is new, and its leader is to close it (first_tenants.hpp).
    [[nodiscard]] bool awaits_first_tenants() const;
    /// Lets zab know whether there are tenants, if that is news. Call it in each batch while clients are served, and with
    /// `begins` when that begins.
    void report_tenants(bool begins, Outputs& out);
    [[nodiscard]] bool ask_for_log_space(std::uint64_t bytes) { return proposer_.ask_for_log_space(bytes); }
    void set_file_tokens(znode::FileTokens tokens) { proposer_.set_file_tokens(std::move(tokens)); }
    [[nodiscard]] const znode::FileTokens& file_tokens() const { return proposer_.file_tokens(); }
    [[nodiscard]] const Proposer& proposer() const { return proposer_; }

    // --- the log ---
    void on(const LogRecovered& recovered, Outputs& out);
    void on(const LogDurable& durable, Outputs& out);
    void on(const LogReportsDelayed& delayed, Outputs& out) {
        log_reports_delayed_ = true;
        log_times_.delay(now_);
        step_zab(delayed, out);
    }
    void on(const LogSpaceLeft& space, Outputs& out);
    /// The other inputs from storage concern only zab.
    void on(const zab::Input& input, Outputs& out) { step_zab(input, out); }

    // --- the state ---
    /// Transactions wait to be applied.
    [[nodiscard]] bool has_unapplied() const { return !unapplied_.empty(); }
    /// Transactions wait, and the checkpoint does not block them. It may block those of a learner, because no window
    /// bounds its backlog.
    [[nodiscard]] bool can_apply() const;
    void set_pace(Pace pace) { pace_ = pace; }
    /// Applies waiting transactions while work is left.
    void run_deferred(Outputs& out);
    /// Continues applying after the end of a time slice has interrupted it.
    void resume(Outputs& out) { execute_all(true, out); }
    /// Finishes a transaction that is half applied, however long that takes.
    void make_consistent(Outputs& out);
    /// Sets /zookeeper/config to the committed members. Not all of them come from a transaction, so every server does
    /// this for itself, and the node is no part of the digest.
    void set_config(WallTime time);
    void on(const Compact& slice, Outputs& out) { machine_.compact(slice.nodes, out); }
    /// The last state that was applied and is durable in our log.
    [[nodiscard]] DigestSample durable_state() const;
    [[nodiscard]] const StateMachine& machine() const { return machine_; }

    // --- the checkpoint ---
    void on(const FlushImages&, Outputs& out) {
        make_consistent(out);
        put_checkpoint(out);
    }
    /// Emits the changes since the last PutCheckpoint, as soon as the log has them.
    void put_checkpoint(Outputs& out);
    /// The same, if Options::image_interval has passed or they are many.
    void put_checkpoint_if_due(Outputs& out);
    /// A leader's snapshot replaces the state: begin_replacement() asks for it on disk, finish_replacement() follows
    /// once it is durable there.
    void begin_replacement(Replacement replacement, Outputs& out);
    void finish_replacement();
    /// Frees the tree. What zab delivers from now on is dropped: the snapshot has it, or else the log.
    void evict_tree();
    /// No snapshot is arriving any more. Without a tree this server can neither follow nor lead, so zab then gets no
    /// more inputs.
    void abandon_if_evicted() { abandoned_ = machine_.evicted(); }
    [[nodiscard]] Residence residence() const {
        return abandoned_ ? Residence::kAbandoned : machine_.evicted() ? Residence::kEvicted : Residence::kInMemory;
    }

    void check_invariants() const;

private:
    /// `may_apply`: also transactions that waited before this call.
    void execute_all(bool may_apply, Outputs& out);
    void execute(zab::Output&& output, Outputs& out);
    void apply_while_work_is_left(Outputs& out);
    /// The next transaction, or the next slice of it.
    void apply_next(Outputs& out);

    const Options& options_;
    Work& work_;
    QueueMeter& meter_;
    LogTimes& log_times_;
    StateMachine machine_;
    zab::QuorumPeer zab_;
    bool standalone_;
    Proposer proposer_;
    OnApplying on_applying_;
    OnApplied on_applied_;
    OnOutput on_output_;
    Instant now_{};
    Unlogged unlogged_;
    std::vector<zab::Output> zab_outputs_;  // outputs of zab that are being executed
    bool executing_ = false;
    bool abandoned_ = false;
    bool proposals_paused_ = false;
    bool tenants_reported_ = false;     // as zab was last told
    bool log_reports_delayed_ = false;  // by the checkpoint, until the next LogDurable
    Unapplied unapplied_;               // while the state is inconsistent, the first one is half applied
    std::size_t prefetched_ = 0;        // so many of them have their nodes in the cache
    bool deliveries_held_ = false;      // as zab was last told
    Pace pace_ = Pace::kFull;
};

}  // namespace zabd::core
