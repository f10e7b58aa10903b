// Observes one server's core. It sees every frame and every transaction, keeps a model at the zxid of what it sees, and
// reports to the checkers.
//
// Rules     What the server applies must be what the history has at that position. The model follows the server. When
//           the server restarts, the model is set to the state with which the server begins.
#pragma once

#include "base/bytes.hpp"
#include "tests/sim/checkers/checker.hpp"

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::sim {

using Checkers = std::vector<std::unique_ptr<Checker>>;

class Oracle {
public:
    Oracle(ServerId server, History& history, Checkers& world) : server_(server), history_(history), world_(world) {}
    /// The checkers for this server only.
    [[nodiscard]] Checkers& own() { return own_; }

    /// The password that the server would give to the session now. Asked only after History::key_rotated.
    std::function<wire::Password(SessionId)> password_of;

    void opened(ConnectionId connection) { connections_.try_emplace(connection); }
    /// A frame that the core will get next.
    void frame_in(ConnectionId connection, std::string_view frame);
    /// The core has decided to expire the session.
    void expired(SessionId session);
    /// The transaction enters the server's log.
    void appended(Zxid zxid, const Bytes& txn);
    /// All transactions after `zxid` are removed from the log.
    void truncated(Zxid zxid);
    /// A state from another server replaces log and state.
    void replaced(Zxid zxid);
    /// The core is told that space for the log is limited, or no longer limited.
    void note_disk_full(bool limited);
    /// The core has handled an input. Its outputs now describe a state up to `applied`.
    void stepped(Zxid applied);
    /// A frame from the core, without its length prefix.
    void frame_out(ConnectionId connection, std::string_view frame);
    /// Nothing more is sent on the connection.
    void closed(ConnectionId connection);
    void batch_end(const core::Core& core, const DiskFacts& disk, Now now, std::size_t frames);
    /// Its connections may go on in the next one.
    void process_ended();
    void close_all();
    /// `log`: the records that were found in the log. `alone`: a standalone server, so the records that were not found
    /// never existed.
    void recovered(const Recovery& recovery, std::set<Zxid> log, bool alone);

    // --- for servers other than zabd, which report these themselves ---
    /// What the server finds when it starts: the records of its log, and a snapshot up to `snapshot`.
    void starts_anew(std::set<Zxid> log, Zxid snapshot);
    /// The server knows that everything up to `zxid` is committed, and has applied it.
    void carried_out(Zxid zxid, std::uint64_t digest);

    [[nodiscard]] const Model& model() const { return model_; }
    [[nodiscard]] Zxid zxid() const { return zxid_; }

    template <class Tell>
    void tell(const Tell& tell) {
        for (const auto& checker : own_) tell(*checker);
        for (const auto& checker : world_) tell(*checker);
    }

private:
    struct Connection {
        bool greeting_sent = false;
        bool greeted = false;
        SessionId asked_for = SessionId::kNone;
        wire::Password password{};
        SessionId session = SessionId::kNone;
        std::deque<Asked> asked;
        /// Events that setWatches reports because the client missed them, with the zxid that they name. The reply after them says
        /// for which state they are due.
        std::vector<std::pair<Zxid, std::string>> missed;
    };

    [[nodiscard]] static bool sets_watches_next(const Connection& connection);
    void advance_to(Zxid zxid);
    void commit(Zxid zxid);
    void bind(const History::Record& record, Outcome outcome);
    void greeting_out(ConnectionId id, Connection& connection, std::string_view frame);
    [[nodiscard]] bool ended(SessionId session) const;
    void event_out(ConnectionId id, const Connection& connection, Zxid zxid, std::string_view body);
    void reply_out(ConnectionId id, Connection& connection, const wire::ReplyHeader& header, std::string_view body);

    const ServerId server_;
    History& history_;
    Checkers& world_;
    Checkers own_;
    Model model_;
    Zxid zxid_;                 // the model's state
    Zxid applied_;              // the server's state
    std::set<Zxid> log_;        // the server's log after `zxid_`, and some records before
    Zxid log_last_;             // the last record in its log, or the zxid after which that begins
    Zxid replaced_at_;          // the last state that came from another server
    bool provisional_ = false;  // that state is not known to be committed yet
    bool set_back_ = false;     // that state is older than the server's own, and has not replaced it yet
    std::map<ConnectionId, Connection> connections_;
    std::map<SessionId, ConnectionId> owners_;
};

}  // namespace zabd::sim
