// A slow ensemble keeps working.
//
// - I-STARVE: a client of a member that keeps up gets its next answer within Plan::wait_max(), counted from the
//   recovery after the last incident. That limit depends on the quorum's disks, not on a straggler's.
// - I-FAIR: of equal clients at different members (Plan::equal_shares), none gets twice the answers of another.
// - I-STABLE: there is no new epoch where an election is of no use (Plan::keeps_epoch).
#pragma once

#include "tests/sim/degraded/course.hpp"
#include "tests/sim/degraded/findings.hpp"

#include <map>

namespace zabd::sim::degraded {

class ProgressChecker final : public Checker {
public:
    ProgressChecker(const Course& course, Findings& findings) : course_(course), findings_(findings) {}

    void on_client_sent(ClientId client, const Sent& sent) override;
    void on_client_reply(ClientId client, const Sent& sent, const wire::ReplyHeader&, std::string_view) override;
    void on_client_disconnected(ClientId client) override { waits_.erase(client); }
    void on_batch_end(const BatchEnd& end, const Model& model) override;

private:
    struct Wait {
        std::size_t requests = 0;
        Time since{0};  // the last answer, or the first request after it
    };
    void check_waits();
    void check_shares();

    const Course& course_;
    Findings& findings_;
    std::map<ClientId, Wait> waits_;
    std::map<ClientId, std::size_t> answers_;  // during the faults
    Time sampled_{0};
    Epoch epoch_ = 0;  // before the faults
};

}  // namespace zabd::sim::degraded
