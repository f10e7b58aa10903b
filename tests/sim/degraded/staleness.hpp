// I-STALE: no read is answered from a state that was overwritten more than syncLimit + 3 s ago. Stalls of the answering
// member do not count.
#pragma once

#include "tests/sim/degraded/course.hpp"
#include "tests/sim/degraded/findings.hpp"

#include <map>

namespace zabd::sim::degraded {

class StalenessChecker final : public Checker {
public:
    StalenessChecker(const Course& course, Findings& findings) : course_(course), findings_(findings) {}

    void on_committed(const Committed& committed, const Model& model) override;
    void on_reply(const Reply& reply, const Model& model) override;

private:
    const Course& course_;
    Findings& findings_;
    std::map<Zxid, Time> committed_;
};

}  // namespace zabd::sim::degraded
