// I-WATCH: clients get exactly the events that the model causes, each once, in order, and before any reply that shows
// the change.
//
// - The core is checked exactly, for each server: the checker keeps its own table of the watches of each connection.
// - The clients are checked end to end, for the whole world: a reply never shows a change that a watch should have
//   reported before, no event comes without a watch, and when everything is quiet no remaining watch has an event
//   outstanding. Paths that were unreadable for a while are left out, because a watch there may have been used up
//   without an event.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace zabd::sim {

class WatchesChecker final : public Checker {
public:
    explicit WatchesChecker(const History& history) : history_(history) {}

    void on_committed(const Committed& committed, const Model& model) override;
    void on_event(ConnectionId connection, Zxid zxid, const wire::WatcherEvent& event, const Asked* next,
                  const Model& model) override;
    void on_reply(const Reply& reply, const Model& model) override;
    void on_awaits_sent(ConnectionId connection, bool awaits) override {
        connections_[connection].awaits_sent = awaits;
    }
    void on_closed(ConnectionId connection) override { connections_.erase(connection); }
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_recovery(const Recovery& recovery, const Model&) override {
        events_after_ = recovery.checkpoint.summary.zxid;
        applied_ = recovery.zxid;
    }
    void on_replaced(ServerId, Zxid zxid) override { events_after_ = applied_ = zxid; }

private:
    using Kinds = unsigned;
    static constexpr Kinds kData = 1, kChild = 2, kPersistent = 4, kRecursive = 8;

    struct Event {
        wire::EventType type;
        std::string path;
        Zxid zxid{};  // of an event of the present
    };
    struct Connection {
        std::map<std::string, Kinds, std::less<>> watches;
        std::deque<Event> due;          // events of transactions
        std::deque<Event> catching_up;  // events of the next setWatches to be answered
        bool evaluated = false;         // that setWatches has been evaluated
        bool awaits_sent = false;       // so its events may wait
    };

    static bool fire(Connection& connection, const ModelEvent& event);
    void evaluate(Connection& connection, const Asked& asked, const Model& model) const;
    void evaluate_persistent(Connection& connection, const wire::SetWatches2Request& request, const Model& model) const;
    static void arm(Connection& connection, const Reply& reply);

    const History& history_;
    std::map<ConnectionId, Connection> connections_;
    Zxid applied_;
    Zxid events_after_;  // the server knows the events of all transactions after this one
};

class ClientWatchesChecker final : public Checker {
public:
    void on_committed(const Committed& committed, const Model& model) override;
    void on_client_connected(ClientId client, SessionId) override { clients_[client].told_in_catching_up.clear(); }
    void on_client_reply(ClientId client, const Sent& sent, const wire::ReplyHeader& header,
                         std::string_view body) override;
    void on_client_event(ClientId client, const wire::WatcherEvent& event, bool catching_up) override;
    void on_client_lost_session(ClientId client) override { clients_.erase(client); }
    void on_quiet(const Model& model) override;

private:
    /// The watches of a client as it knows them, with the zxid at which each was set.
    struct Standing {
        std::map<std::string, Zxid, std::less<>> data, exist, child;
        std::set<std::string, std::less<>> persistent, recursive;
        std::set<std::string, std::less<>> told_in_catching_up;  // since the client connected
    };

    void stand(Standing& standing, const Sent& sent, const wire::ReplyHeader& header);
    void check_shown(ClientId client, const Standing& standing, const Sent& sent, const wire::ReplyHeader& header,
                     std::string_view body) const;

    std::map<ClientId, Standing> clients_;
    std::set<std::string, std::less<>> unreadable_;  // paths that were unreadable at some time
};

}  // namespace zabd::sim
