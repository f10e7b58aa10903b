// Makes a leader's transactions, and keeps account of those that are proposed and not yet applied.
//
// Use       The caller proposes each transaction that prepare() returns, and reports every transaction that is applied.
//           When the leadership ends, it calls discard(). The proposals may then still be committed, or not.
// Rules     A transaction is prepared against the state and the proposals in flight, up to zxid_prepared().
// Bounds    Proposals in flight count against free disk space and the memory budget, as if they were applied.
// Errors    An operation that fails becomes an error transaction.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "core/inputs.hpp"
#include "core/log_space.hpp"
#include "core/options.hpp"
#include "core/outputs.hpp"
#include "core/state_machine.hpp"
#include "core/state_memory_budget.hpp"
#include "core/work.hpp"
#include "wire/txns.hpp"
#include "znode/prepare.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace zabd::core {

/// The client request that a transaction is prepared for.
struct Requester {
    SessionId session = SessionId::kNone;  // kNone: the reaper
    Xid xid = 0;
    znode::Identities identities{};
    WallTime time{};
    znode::TenantGate* gate = nullptr;  // of a client of this server

    [[nodiscard]] std::string address() const {
        const auto found = std::ranges::find(identities, "ip", &wire::Id::scheme);
        return found == identities.end() ? std::string() : found->id;
    }
};

/// What this server has proposed and not yet applied.
///
/// Order     proposals are added and applied in the order of their zxids, and none is left out.
class Proposals {
public:
    struct Proposal {
        Zxid zxid{};
        std::uint64_t log_bytes = 0;     // upper bound of what its record takes in the log
        std::uint64_t growth_bytes = 0;  // and of what it adds to the state
        /// The overlay does not show its effects: it deletes nodes that it does not name, changes tenants, or revokes.
        bool opaque = false;
    };

    void add(Proposal proposal) {
        ZABD_ASSERT(!last_is_opaque() && (queue_.empty() || queue_.back().zxid < proposal.zxid));
        log_bytes_ += proposal.log_bytes;
        growth_bytes_ += proposal.growth_bytes;
        queue_.push_back(Proposal(proposal));
    }
    /// The transaction may be an earlier leader's.
    void applied(Zxid zxid) {
        if (!queue_.empty() && queue_.front().zxid == zxid) {
            log_bytes_ -= queue_.front().log_bytes;
            growth_bytes_ -= queue_.front().growth_bytes;
            queue_.pop_front();
        }
        ZABD_ASSERT(queue_.empty() || queue_.front().zxid > zxid);
    }

    [[nodiscard]] std::size_t size() const { return queue_.size(); }
    [[nodiscard]] const Proposal& back() const { return queue_.back(); }
    [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }
    [[nodiscard]] std::uint64_t growth_bytes() const { return growth_bytes_; }
    /// While this holds, no proposal may be added.
    [[nodiscard]] bool last_is_opaque() const { return !queue_.empty() && queue_.back().opaque; }

private:
    Ring<Proposal> queue_;
    std::uint64_t log_bytes_ = 0;
    std::uint64_t growth_bytes_ = 0;
};

class Proposer {
public:
    /// A change of the tree, as the client has sent it.
    struct Write {
        wire::OpCode op{};
        std::string_view body;
    };
    struct Reconfig {
        std::string_view members;
    };
    /// A request that has failed already.
    struct Refusal {
        wire::ErrorCode error{};
    };
    struct CreateSession {
        Millis timeout{0};
    };
    /// The session may make no request from then on.
    struct CloseSession {};
    using Operation = std::variant<Write, Reconfig, Refusal, CreateSession, CloseSession>;

    /// All arguments outlive this.
    Proposer(const Options& options, Work& work, const StateMachine& machine, session::Tracker& sessions,
             const StateMemoryBudget& memory_budget, znode::TenantObjection objection = {});

    /// The state with the proposals in flight is known, so that another one can be prepared.
    [[nodiscard]] bool may_prepare() const { return machine_.is_consistent() && !in_flight_.last_is_opaque(); }
    /// The last proposal in flight, or else the last applied transaction.
    [[nodiscard]] Zxid zxid_prepared() const {
        return in_flight_.size() == 0 ? machine_.zxid_applied() : in_flight_.back().zxid;
    }
    struct Next {
        Zxid zxid;           // follows zxid_prepared()
        bool mixed = false;  // a ZooKeeper server is a member, and must be able to take the transaction
    };
    /// Requires may_prepare(). The transaction is in flight from now on. Its bytes are valid until the next call.
    [[nodiscard]] std::string_view prepare(const Requester& requester, const Operation& operation, Next next,
                                           Outputs& out);
    /// The state now includes this transaction, which may be an earlier leader's.
    void applied(const wire::TxnHeader& header);
    void discard();

    [[nodiscard]] bool may_reconfig(const Requester& requester) { return preparer_.may_reconfig(requester.identities); }
    void set_file_tokens(znode::FileTokens tokens) { file_tokens_ = std::move(tokens); }
    [[nodiscard]] const znode::FileTokens& file_tokens() const { return file_tokens_; }
    [[nodiscard]] const Proposals& in_flight() const { return in_flight_; }
    [[nodiscard]] const znode::Overlay& overlay() const { return preparer_.overlay(); }
    /// How many transactions were prepared since the start.
    [[nodiscard]] std::uint64_t count() const { return count_; }

    void on(const LogSpaceLeft& space) { log_space_.on(space); }
    [[nodiscard]] const LogSpace& log_space() const { return log_space_; }
    /// Whether the log has space for all proposals in flight and one more transaction of `txn_bytes`.
    [[nodiscard]] bool has_log_space(LogUse use, std::uint64_t txn_bytes = 0) const;
    /// False: a write of so many bytes must wait until awaits_log_space() is false.
    [[nodiscard]] bool ask_for_log_space(std::uint64_t bytes) {
        log_space_.expect_write(bytes + options_.log_overhead_bytes_max);
        return !awaits_log_space();
    }
    [[nodiscard]] bool awaits_log_space() const { return log_space_.lacks_allocation(batched_log_bytes()); }
    [[nodiscard]] bool wants_log_segment() const { return log_space_.wants_next_segment(batched_log_bytes()); }

    void check_invariants() const;

private:
    /// What the proposals in flight take in the log if they share a batch, as records that wait do.
    [[nodiscard]] std::uint64_t batched_log_bytes() const {
        constexpr std::uint64_t kRecordHeaderBytes = 16;
        const auto count = in_flight_.size();
        return in_flight_.log_bytes() - count * options_.log_overhead_bytes_max + count * kRecordHeaderBytes;
    }
    [[nodiscard]] Proposals::Proposal prepare_write(const Requester& requester, const Write& write, Next next,
                                                    Outputs& out);
    /// False: the transaction does not list the session's ephemerals.
    [[nodiscard]] bool prepare_close_session(const Requester& requester, Next next);
    [[nodiscard]] bool lists_ephemerals(SessionId session, bool mixed) const;

    const Options& options_;
    Work& work_;
    const StateMachine& machine_;
    session::Tracker& sessions_;
    const StateMemoryBudget& memory_budget_;
    znode::Preparer preparer_;
    znode::FileTokens file_tokens_;
    Proposals in_flight_;
    LogSpace log_space_;
    std::string txn_;  // the last one prepared
    std::uint64_t count_ = 0;
};

}  // namespace zabd::core
