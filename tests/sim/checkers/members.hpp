// I-MEMBERS: a version of the members is the same on all servers. A change is committed only when quorums of the old
// and of the new members have it on disk, and only if the version is the one that the client named. No server forgets
// a change that it has applied, and in the end all know the last one.
#pragma once

#include "tests/sim/checkers/checker.hpp"
#include "zab/configuration.hpp"

#include <map>

namespace zabd::sim {

class MembersChecker final : public Checker {
public:
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_recovery(const Recovery& recovery, const Model& model) override;
    void on_quiet(const Model& model) override;

private:
    void check_change(const zab::Configuration& before, const zab::Configuration& after, const History& history) const;

    std::map<Zxid, zab::Configuration> versions_;  // that a server has taken for committed
    std::map<ServerId, Zxid> known_;               // the version of each server
    std::map<ServerId, Zxid> durable_;             // the furthest that each log has been
};

}  // namespace zabd::sim
