// The one history of a simulated world: what clients requested, which transactions were proposed for it, and which of
// those were committed. Whatever a server applies must be a prefix of this history.
//
// - Requests are matched to their transactions by session and xid. So the model executes what the client requested, not
//   what the servers made of it.
// - The first server that applies a transaction commits it. Nothing committed is ever taken back.
//
// Errors    throws Violation.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "tests/sim/model.hpp"
#include "tests/sim/stage.hpp"
#include "wire/connect.hpp"
#include "wire/txns.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::sim {

class History {
public:
    struct Request {
        wire::OpCode op = wire::OpCode::kNotification;
        std::string body;
        ServerId server{};  // that the client was connected to
        Zxid committed{};   // its transaction
    };
    struct Record {
        wire::TxnHeader header;
        Bytes txn;
        Request* request = nullptr;  // nullptr: proposed by the servers themselves
        ServerId proposer{};
        bool refusable = false;  // may be refused, because the proposer's disk was full, or memory short
    };
    using Records = std::map<Zxid, Record>;

    /// For a world that was restored: the state with which it begins, in place of an empty one.
    void begin_with(Zxid zxid, Model model) { models_.emplace(origin_ = zxid, std::move(model)); }
    [[nodiscard]] Zxid origin() const { return origin_; }

    void asked(SessionId session, Xid xid, Request request);
    /// The transaction enters a server's log. `first`: no other log had it before, so this server has proposed it.
    struct Appended {
        const Record& record;
        bool first = false;
    };
    Appended append(ServerId server, Zxid zxid, const Bytes& txn);

    /// For a standalone server that has lost the end of its log: forgets the transactions after `zxid`, because their
    /// zxids are used again.
    void forget_after(Zxid zxid) { records_.erase(records_.upper_bound(zxid), records_.end()); }

    /// A server applies a transaction of its log, directly after the one at `before`. Returns true if it is the first
    /// server to do so.
    bool commit(ServerId server, Zxid before, Zxid zxid);
    [[nodiscard]] const Record& record(Zxid zxid) const { return records_.at(zxid); }
    /// True also for the start of an epoch (counter 0): ZooKeeper gives that zxid to the state with which an epoch
    /// begins.
    [[nodiscard]] bool committed(Zxid zxid) const {
        return zxid.counter() == 0 || zxid == origin_ || committed_.contains(zxid);
    }
    [[nodiscard]] Zxid zxid_committed() const { return committed_.empty() ? origin_ : committed_.rbegin()->first; }
    [[nodiscard]] std::size_t transactions() const { return committed_.size(); }
    [[nodiscard]] std::size_t reconfigs() const { return reconfigs_; }  // committed ones
    /// The next committed transaction after `zxid`; nullopt: there is none.
    [[nodiscard]] std::optional<Zxid> behind(Zxid zxid) const;

    /// Applies the transaction to the model.
    static Outcome execute(const Record& record, Model& model);
    /// The state after a committed zxid.
    [[nodiscard]] Model model_at(Zxid zxid) const;
    /// Keeps a copy of the model, to make model_at() faster. Called from time to time.
    void keep(Zxid zxid, const Model& model);

    /// Compares a server's tree digest after `zxid` with that of the other servers.
    void compare_digest(ServerId server, Zxid zxid, std::uint64_t digest);

    /// The watch events of the committed transactions.
    std::map<Zxid, std::vector<ModelEvent>> events;
    /// The passwords that servers have sent for their sessions. A client may get another one when it reconnects.
    std::map<SessionId, std::set<wire::Password>> passwords;
    /// A client has received a reply for this transaction.
    void acknowledge(Zxid zxid) { acknowledged_ = std::max(acknowledged_, zxid); }
    [[nodiscard]] Zxid zxid_acknowledged() const { return acknowledged_; }

    /// A member is a ZooKeeper server, whose snapshots may hold more than their zxid says, even transactions that were
    /// not committed.
    bool snapshots_are_provisional = false;

    /// An operator mishandles data, so there is no one history, and the oracles judge nothing.
    bool may_fork = false;

    // At any time so far.
    bool key_rotated = false;
    bool memory_was_short = false;

    /// How often a core was told that its disk is full, and for which servers this is true now.
    std::uint64_t room_limits = 0;
    std::map<ServerId, bool> room_limited;
    [[nodiscard]] bool any_disk_full() const;

private:
    struct Committed {
        std::optional<std::uint64_t> digest{};
        ServerId told_by{};
    };
    std::map<std::pair<SessionId, Xid>, Request> requests_;
    Records records_;
    std::map<Zxid, Committed> committed_;
    std::set<SessionId> sessions_given_;  // all that ever existed
    std::map<Zxid, Model> models_;
    Zxid origin_;
    Zxid acknowledged_;
    std::size_t reconfigs_ = 0;
};

}  // namespace zabd::sim
