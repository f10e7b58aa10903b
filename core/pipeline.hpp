// The way of a transaction on this server: prepared and proposed (if this server leads), logged, committed, applied,
// and put into the checkpoint.
//
// Owns      the replicated state: tree, sessions and quotas. Requests, replies and connections belong to
//           client_sessions.hpp.
// Order     transactions are applied in zxid order, one at a time. After each one on_applied is called, before the next
//           one is applied, so the callback sees exactly the state at its zxid.
// Nesting   outputs of zab are carried out first in, first out. If carrying one out submits a transaction, the outputs
//           of that come after those that are already waiting, as they do on each link.
// Errors    none. A log that does not fit its own history is a broken invariant and stops the process.
#pragma once

#include "base/ring.hpp"
#include "core/core.hpp"
#include "core/log_space.hpp"
#include "core/snapshot_receiver.hpp"
#include "session/table.hpp"
#include "wire/txns.hpp"
#include "zab/participant.hpp"
#include "znode/prepare.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <set>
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
};

class Pipeline {
public:
    using OnApplied = std::function<void(const wire::TxnHeader& header, Outputs& out)>;
    /// Called for the outputs of zab that do not concern the history: links, roles, sessions.
    using OnOutput = std::function<void(zab::Output&& output, Outputs& out)>;

    Pipeline(const Options& options, Recovered recovered, OnApplied on_applied, OnOutput on_output);

    /// The time that zab gets with its inputs from now on.
    void set_time(Instant now) { now_ = now; }
    /// Gives zab an input and carries out its outputs before it returns. A call from within a callback only queues
    /// them: the outer call carries them out.
    void step_zab(const zab::Input& input, Outputs& out);
    [[nodiscard]] const zab::Participant& zab() const { return zab_; }
    [[nodiscard]] bool alone() const { return alone_; }

    // Each of these prepares one transaction and proposes it. Call them only while zab accepts proposals. If the
    // operation fails, an error transaction is proposed instead.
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
    /// Transactions that this server has proposed and not yet applied.
    [[nodiscard]] std::size_t in_flight() const { return in_flight_.size(); }
    /// Those of them that end a session.
    [[nodiscard]] std::size_t closing() const { return closing_.size(); }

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
    [[nodiscard]] const std::deque<DigestSample>& digests() const { return digests_; }
    /// See Status.
    [[nodiscard]] std::uint64_t digests_compared() const { return digests_compared_; }
    [[nodiscard]] std::uint64_t digest_mismatches() const { return digest_mismatches_; }
    [[nodiscard]] std::uint64_t proposals() const { return proposals_; }
    [[nodiscard]] std::uint64_t proposals_received() const { return proposals_received_; }

    void check_invariants() const;

private:
    znode::WriteContext begin_txn(const Asker& asker);
    void propose(Outputs& out);
    void carry_out(zab::Output&& output, Outputs& out);
    void deliver(const zab::Deliver& committed, Outputs& out);
    void accept_zookeeper_passwords();
    void apply_to_sessions(const wire::TxnHeader& header, std::string_view body);
    void finish_times(Zxid applied);
    void sample_digest();
    void compare_digest(std::string_view txn, Outputs& out);
    void collect_images(std::size_t txn_bytes);
    [[nodiscard]] bool many_changes_wait() const;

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
    /// Sessions whose createSession or closeSession is in flight.
    std::set<SessionId> opening_;
    std::set<SessionId> closing_;
    /// A transaction that this server has proposed and not yet applied.
    struct InFlight {
        Zxid zxid;
        std::uint64_t log_bytes;  // upper bound of what its record takes in the log
    };
    Ring<InFlight> in_flight_;  // oldest first
    std::uint64_t in_flight_bytes_ = 0;
    LogSpace log_space_;
    std::uint64_t log_overhead_bytes_max_;
    Ring<Times> times_;              // records given to the log and not yet applied, in log order
    std::size_t durable_times_ = 0;  // the first so many of times_ are durable
    Times times_of_applied_;
    znode::Changes changes_;
    std::string txn_;                       // the transaction being prepared
    std::vector<zab::Output> zab_outputs_;  // outputs of zab that are being carried out
    bool carrying_out_ = false;
    StateImages images_;                 // changes since the last PutCheckpoint
    bool images_due_ = true;             // true at the start: the first PutCheckpoint also records that a state exists
    znode::ChangedNodes changed_nodes_;  // their images are not in images_ yet
    Millis image_interval_;
    Instant images_put_at_{};
    std::optional<Replacement> replacement_;
    std::uint64_t replacements_ = 0;
    std::deque<DigestSample> digests_;
    std::uint64_t digests_compared_ = 0;
    std::uint64_t digest_mismatches_ = 0;
    std::uint64_t proposals_ = 0;
    std::uint64_t proposals_received_ = 0;  // by a follower, while it serves
};

}  // namespace zabd::core
