// What a live client keeps, if its member keeps up. An incident counts with the ensemble's recovery time.
//
// - I-ALIVE: its session does not expire, unless an incident took half of its timeout.
// - I-HELD: it stays connected, unless an incident took 30 % of its timeout, or syncLimit.
// - I-ADMIT: its request for a new session is not refused, except during an incident.
// - I-TTL: a TTL node that it refreshes at half of the TTL is not deleted.
#pragma once

#include "tests/sim/degraded/course.hpp"
#include "tests/sim/degraded/findings.hpp"

#include <map>

namespace zabd::sim::degraded {

class SurvivalChecker final : public Checker {
public:
    SurvivalChecker(const Course& course, Findings& findings) : course_(course), findings_(findings) {}

    void on_client_connected(ClientId client, SessionId session) override;
    void on_client_disconnected(ClientId client) override;
    void on_committed(const Committed& committed, const Model& model) override;

private:
    [[nodiscard]] bool judged(ClientId client) const;
    /// An incident of at least this length may still affect the client.
    [[nodiscard]] bool excused(ClientId client, Duration length) const;

    const Course& course_;
    Findings& findings_;
    std::map<SessionId, ClientId> owners_;
    std::map<ClientId, bool> connected_;  // clients that have had a session
};

}  // namespace zabd::sim::degraded
