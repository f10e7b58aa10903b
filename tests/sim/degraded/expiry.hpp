// I-EXPIRY: the session of a dead client expires within 1.5 timeouts + silence + 2 ticks + two drain times, whatever
// the number of elections.
//
// Time      counts only while the client's member and a leader both serve.
// Rules     A member that was stalled or cut off for about a tick cannot vouch for the session's age. That allows one
//           more timeout.
#pragma once

#include "tests/sim/degraded/course.hpp"
#include "tests/sim/degraded/findings.hpp"

#include <map>

namespace zabd::sim::degraded {

class ExpiryChecker final : public Checker {
public:
    ExpiryChecker(const Course& course, Findings& findings) : course_(course), findings_(findings) {}

    void on_client_connected(ClientId client, SessionId session) override { sessions_[session].client = client; }
    void on_committed(const Committed& committed, const Model& model) override;
    void on_batch_end(const BatchEnd& end, const Model& model) override;

private:
    struct Session {
        ClientId client = 0;
        Duration age{0};  // serving time since the client died
    };
    [[nodiscard]] Duration age_max(ClientId client) const;

    const Course& course_;
    Findings& findings_;
    std::map<SessionId, Session> sessions_;
    Time sampled_{0};
};

}  // namespace zabd::sim::degraded
