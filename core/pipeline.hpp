// The way of a transaction on this server: prepared and proposed (if this server leads), logged, committed, applied,
// and put into the checkpoint.
//
// Owns      the replicated state: tree, sessions and quotas. Requests, replies and connections belong to
//           client_sessions.hpp.
// Order     transactions are applied in zxid order, one at a time. After each one on_applied is called, before the next
//           one is applied, so the callback sees exactly the state at its zxid.
// Work      transactions wait while the step has none left (unapplied.hpp). The end of a session with many ephemerals
//           is applied in slices. Meanwhile the state is not whole: nothing may be read from it, or prepared against
//           it.
// Nesting   outputs of zab are carried out first in, first out. If carrying one out submits a transaction, the outputs
//           of that come after those that are already waiting, as they do on each link.
// Errors    none. A log that does not fit its own history is a broken invariant and stops the process.
#pragma once

#include "base/ring.hpp"
#include "core/core.hpp"
#include "core/digests.hpp"
#include "core/ensemble/snapshot_receiver.hpp"
#include "core/log_space.hpp"
#include "core/proposals.hpp"
#include "core/state_room.hpp"
#include "core/unapplied.hpp"
#include "core/work.hpp"
#include "session/table.hpp"
#include "wire/txns.hpp"
#include "zab/participant.hpp"
#include "znode/compaction.hpp"
#include "znode/prepare.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

/// The client request that a transaction is prepared for.
struct Asker {
    SessionId session = SessionId::kNone;  // kNone: the reaper
    Xid xid = 0;
    znode::Identities identities{};
    WallTime time{};

    [[nodiscard]] std::string address() const {
        const auto found = std::ranges::find(identities, "ip", &wire::Id::scheme);
        return found == identities.end() ? std::string() : found->id;
    }
};

/// A transaction, or a slice of one, that has just changed the tree. Pipeline::changes() says how.
struct Applied {
    const wire::TxnHeader& header;
    Zxid before;        // the transaction before it
    bool exact = true;  // its changes tell exactly which events it has caused
    bool whole = true;  // false: more slices follow
};

/// Of the tree, when it was last whole.
struct TreeFigures {
    std::size_t nodes = 0;
    std::size_t ephemerals = 0;
    std::uint64_t approximate_bytes = 0;
    std::uint64_t digest = 0;
};

/// How fast transactions are applied while clients cannot be sent their events as fast as these come about.
enum class Pace : std::uint8_t { kFull, kOnePerStep, kNone };

class Pipeline {
public:
    using OnApplied = std::function<void(const Applied& applied, Outputs& out)>;
    /// Called for the outputs of zab that do not concern the history: links, roles, sessions.
    using OnOutput = std::function<void(zab::Output&& output, Outputs& out)>;

    /// `options` and `work` outlive this.
    Pipeline(const Options& options, Work& work, Recovered recovered, OnApplied on_applied, OnOutput on_output);

    /// The time that zab gets with its inputs from now on.
    void set_time(Instant now) { now_ = now; }
    /// Gives zab an input and carries out its outputs before it returns. A call from within a callback only queues
    /// them: the outer call carries them out.
    void step_zab(const zab::Input& input, Outputs& out);
    [[nodiscard]] const zab::Participant& zab() const { return zab_; }
    [[nodiscard]] bool alone() const { return alone_; }

    /// Transactions wait to be applied.
    [[nodiscard]] bool is_behind() const { return !unapplied_.empty(); }
    [[nodiscard]] bool is_whole() const { return !ending_; }
    void set_pace(Pace pace) { pace_ = pace; }
    /// Applies some of them.
    void go_on(Outputs& out);
    /// Finishes a transaction that is half applied, however long that takes.
    void make_whole(Outputs& out);

    /// The state with the proposals in flight is known, so that another one can be prepared.
    [[nodiscard]] bool may_prepare() const { return is_whole() && !in_flight_.last_is_unlisted(); }
    // Each of these prepares one transaction and proposes it. Call them only while zab accepts proposals, and
    // may_prepare(). If the operation fails, an error transaction is proposed instead.
    void submit(const Asker& asker, wire::OpCode op, std::string_view body, Outputs& out);
    void submit_reconfig(const Asker& asker, std::string_view members, Outputs& out);
    void submit_error(const Asker& asker, wire::ErrorCode error, Outputs& out);
    void submit_create_session(const Asker& asker, Millis timeout, Outputs& out);
    /// accepts(session) is false from now on.
    void submit_close_session(const Asker& asker, Outputs& out);
    /// This server has lost the leadership: forget its proposals in flight. They may still be committed, or not.
    void discard_proposals();

    void on(const LogRecovered& recovered, Outputs& out);
    void on(const LogRoom& room, Outputs& out);

    /// Whether the log has room for all proposals in flight and one more transaction of `txn_bytes`.
    [[nodiscard]] bool has_room(LogUse use, std::uint64_t txn_bytes = 0) const;
    [[nodiscard]] const LogSpace& log_space() const { return log_space_; }
    [[nodiscard]] const Proposals& in_flight() const { return in_flight_; }

    [[nodiscard]] std::uint64_t state_bytes() const;
    [[nodiscard]] const StateRoom& state_room() const { return state_room_; }
    /// Follows the memory of the voters and of the state, and gives back what the tree no longer needs.
    void look_after_memory(Outputs& out);
    void count_ephemerals_in(const znode::SubtreeCounts::Tops& tops) { state_.tree.count_ephemerals_in(tops); }

    /// Emits the changes since the last PutCheckpoint, if there are any.
    void put_checkpoint(Outputs& out);
    /// The same, if Options::image_interval has passed or they are many.
    void put_checkpoint_if_due(Outputs& out);
    /// A leader's snapshot replaces the state: begin_replacement() asks for it on disk, finish_replacement() follows
    /// once it is durable there.
    void begin_replacement(Replacement replacement, Outputs& out);
    void finish_replacement();
    /// Sets /zookeeper/config to the committed members. Not all of them come from a transaction, so every server does
    /// this for itself, and the node is no part of the digest.
    void set_config(WallTime time);

    [[nodiscard]] const znode::State& state() const { return state_; }
    [[nodiscard]] TreeFigures figures() const;
    [[nodiscard]] const znode::Overlay& overlay() const { return preparer_.overlay(); }
    [[nodiscard]] const session::Table& sessions() const { return sessions_; }
    /// The session is open or a proposal in flight opens it, and no proposal in flight closes it.
    [[nodiscard]] bool accepts(SessionId session) const;
    /// The session is open or a proposal in flight opens it, even if another proposal closes it.
    [[nodiscard]] bool knows(SessionId session) const;
    [[nodiscard]] Zxid zxid_applied() const { return zxid_applied_; }
    /// When the last applied transaction reached each stage on this server. Precision: the time of the batch of inputs,
    /// in ms.
    struct Times {
        Zxid zxid;
        Instant logged{};   // given to the log
        Instant durable{};  // durable in the log
    };
    [[nodiscard]] const Times& times_of_applied() const { return times_of_applied_; }
    /// The log has made all records up to this one durable.
    void on_durable(Zxid up_to);

    /// How often a snapshot has replaced the state. Node ids from before a replacement are meaningless after it.
    [[nodiscard]] std::uint64_t replacements() const { return replacements_; }
    /// The changes of the last applied transaction. Valid during on_applied.
    [[nodiscard]] const znode::Changes& changes() const { return changes_; }
    [[nodiscard]] const Digests& digests() const { return digests_; }
    [[nodiscard]] std::uint64_t proposals() const { return proposals_; }
    [[nodiscard]] std::uint64_t proposals_received() const { return proposals_received_; }

    void check_invariants() const;

private:
    znode::WriteContext begin_txn(const Asker& asker);
    void propose(Outputs& out, Proposals::Proposal proposal = {});
    [[nodiscard]] bool lists_ephemerals(SessionId session) const;
    /// `may_apply`: also transactions that waited before this call.
    void carry_out_all(bool may_apply, Outputs& out);
    void carry_out(zab::Output&& output, Outputs& out);
    void apply_while_work_is_left(Outputs& out);
    /// The next transaction, or the next slice of it.
    void apply_next(Outputs& out);
    void apply_slice(Outputs& out);
    void finish_txn(const wire::TxnHeader& header, Outputs& out);
    [[nodiscard]] std::size_t nodes_per_slice() const;
    void accept_zookeeper_passwords();
    void apply_to_sessions(const wire::TxnHeader& header, std::string_view body);
    void finish_times(Zxid applied);
    void collect_images();
    [[nodiscard]] bool many_changes_wait() const;

    const Options& options_;
    Work& work_;
    znode::State state_;
    session::Table sessions_;
    zab::Participant zab_;
    bool alone_;
    znode::Preparer preparer_;
    OnApplied on_applied_;
    OnOutput on_output_;
    Instant now_{};
    /// The tree holds every transaction up to this one, and clients see it. It grows with every transaction, and a
    /// leader's snapshot replaces it.
    Zxid zxid_applied_;
    Proposals in_flight_;
    LogSpace log_space_;
    StateRoom state_room_;
    znode::Compaction compaction_;
    Instant memory_due_{};
    Ring<Times> times_;              // records given to the log and not yet applied, in log order
    std::size_t durable_times_ = 0;  // the first so many of times_ are durable
    Times times_of_applied_;
    znode::Changes changes_;
    std::string txn_;                       // the transaction being prepared
    std::vector<zab::Output> zab_outputs_;  // outputs of zab that are being carried out
    bool carrying_out_ = false;
    Unapplied unapplied_;
    bool deliveries_held_ = false;  // as zab was last told
    Pace pace_ = Pace::kFull;
    /// The first of unapplied_ is half applied.
    struct Ending {
        znode::SessionEnd slices;
        TreeFigures before;
    };
    std::optional<Ending> ending_;
    StateImages images_;                 // changes since the last PutCheckpoint
    bool images_due_ = true;             // true at the start: the first PutCheckpoint also records that a state exists
    znode::ChangedNodes changed_nodes_;  // their images are not in images_ yet
    Instant images_put_at_{};
    std::optional<Replacement> replacement_;
    std::uint64_t replacements_ = 0;
    Digests digests_;
    std::uint64_t proposals_ = 0;
    std::uint64_t proposals_received_ = 0;  // by a follower, while it serves
};

}  // namespace zabd::core
