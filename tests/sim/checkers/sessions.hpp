// I-SESS: a session is opened once and closed once. It does not expire before its client was silent for the timeout.
// While it is open its owner can reconnect to it; nobody else can, and nobody can afterwards. A server serves it on one
// connection at a time.
//
// - Expiry is checked exactly if the client is connected to the leader. If it is connected to a learner, the leader
//   learns of its activity only from the learner's answers to pings. Then the check allows for that delay, and applies
//   only after all faults have ended and one server leads.
// - Elections may shorten a timeout only for a client that no server has heard. A request after the election counts
//   once it is answered: its learner may be cut off from the leader, and then it must not answer
//   (docs/internals/zab.md#leases).
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>
#include <set>
#include <utility>

namespace zabd::sim {

class SessionsChecker final : public Checker {
public:
    /// `queue` gives the world's time, which passes even when a server's clock stands still.
    SessionsChecker(const EventQueue& queue, Duration tick) : queue_(queue), tick_(tick) {}

    void on_request(ServerId server, ConnectionId connection, SessionId session, const Asked& asked) override;
    void on_expired(ServerId server, SessionId session) override;
    void on_proposed(const History::Record& record) override;
    void on_committed(const Committed& committed, const Model& model) override;
    void on_greeting(const Greeting& greeting, const Model& model) override;
    void on_reply(const Reply& reply, const Model& model) override;
    void on_closed(ConnectionId connection) override;
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_down(ServerId server) override;
    void on_converged() override { settled_ = queue_.now() + kOnItsWayMax; }

private:
    /// How long data that links delayed before the faults ended may still be on its way.
    static constexpr Duration kOnItsWayMax = seconds(20);

    struct Session {
        std::map<ServerId, Time> heard{};
        std::map<ServerId, Time> timeout_owed_from{};  // by each leader, since its election
        Duration timeout{0};
        Zxid closing{};  // the last proposal that closes it
    };
    struct Leader {
        Time since;
        std::set<SessionId> expired{};  // their requests come too late
    };
    struct Served {
        ServerId server;
        SessionId session;
    };
    void count_contact(Session& session, Time heard) const;
    void judge_expiry(ServerId leader, SessionId id, const Session& session) const;
    [[nodiscard]] bool serves(ServerId server, SessionId session) const;

    const EventQueue& queue_;
    const Duration tick_;
    std::optional<Time> settled_;
    std::map<SessionId, Session> sessions_;
    std::map<ConnectionId, Served> served_;
    std::map<ServerId, Leader> leaders_;
    std::set<SessionId> closed_now_;  // in this batch
};

}  // namespace zabd::sim
