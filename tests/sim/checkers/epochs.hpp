// I-EPOCH: on the disk the accepted epoch is never below the current epoch, nor below the epoch of the last record in
// the log, and neither epoch decreases. (The current epoch may be below that of the last record: a learner that
// joins late first logs the whole history, and only then adopts its epoch.)
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>

namespace zabd::sim {

class EpochsChecker final : public Checker {
public:
    void on_hard_state_saved(ServerId server, const HardState& state) override;
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_recovery(const Recovery& recovery, const Model& model) override;
    void on_disk_lost(ServerId server, bool) override { saved_.erase(server); }

private:
    static void check_log(ServerId server, const DiskFacts& disk);

    std::map<ServerId, HardState> saved_;
};

}  // namespace zabd::sim
