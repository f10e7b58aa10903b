// I-BELIEF: what a client may conclude from an answer (hazards Z-64, Z-81). ZooKeeper's clients take their session for
// alive until they have heard nothing for two thirds of its timeout. So:
//   1. If a request is answered, its session does not expire within that time from the request's arrival.
//   2. A member that does not serve keeps no connection for more than half of the timeout, so that the client has time
//      to find another member.
//
// Bounds    The check covers sessions of 4 s or more. A run is judged only until a monotonic clock has stood still.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>
#include <optional>

namespace zabd::sim {

/// For how long after a request a client trusts the answer. nullopt: nothing is promised.
[[nodiscard]] std::optional<Duration> time_of_trust(const Stage& stage, Duration timeout);

class BeliefChecker final : public Checker {
public:
    explicit BeliefChecker(const Stage& stage) : stage_(stage) {}

    void on_greeting(const Greeting& greeting, const Model& model) override;
    void on_reply(const Reply& reply, const Model& model) override;
    void on_committed(const Committed& committed, const Model& model) override;
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_request(ServerId, ConnectionId connection, SessionId, const Asked& asked) override;
    void on_closed(ConnectionId connection) override { connections_.erase(connection); }
    void on_down(ServerId server) override;

private:
    struct Session {
        std::optional<Time> answered;  // the arrival of the latest request that was answered
        Duration timeout{0};           // of that request's connection
        ServerId answered_by{};
        std::optional<Time> expired;
    };
    struct Connection {
        ServerId server{};
        Duration timeout{0};
        std::multimap<Xid, Time> arrivals;  // of requests that are not answered yet. All pings have one xid
    };
    void judge(SessionId id, const Session& session) const;

    const Stage& stage_;
    std::map<SessionId, Session> sessions_;
    std::map<ConnectionId, Connection> connections_;
    std::map<ServerId, Time> unserved_since_;
};

}  // namespace zabd::sim
