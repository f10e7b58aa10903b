// How a world begins that was restored or recovered from another one. The state and the epochs of the new history come
// from the production code (storage/backup/new_history.hpp); the model does the same by its own rules.
#pragma once

#include "core/imported_state.hpp"
#include "tests/sim/history.hpp"
#include "tests/sim/server.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace zabd::sim {

[[nodiscard]] std::unique_ptr<core::ImportedState> replayed(const Images& checkpoint,
                                                            const std::vector<LogRecord>& records);

class Origin {
public:
    enum class Way : std::uint8_t {
        kRestoredWithId,  // further members are given what the first restore has printed
        kRestoredApart,   // they are not
        kRecovered,       // the log counts too, committed or not, and only some members get the state
    };

    /// Cuts the power of `survivor`, and reads its disk. A restore takes the checkpoint for its backup.
    Origin(Way way, Server& survivor, const History& history);

    /// A backup of the root and the workload's top nodes, each with its 32-bit counters a few steps before an end.
    explicit Origin(Random& random);

    [[nodiscard]] Way way() const { return way_; }
    /// Sets the clocks of the next world forward.
    void wait(Duration time) { waited_ += time; }
    /// Writes the disks of servers that have never started, and the beginning of their history.
    void plant(const std::vector<std::unique_ptr<Server>>& servers, History& history, Random& random) const;

private:
    Way way_;
    Images checkpoint_;
    std::vector<LogRecord> records_;
    Epoch epoch_accepted_ = 0;
    Model model_;
    Duration waited_{0};
};

}  // namespace zabd::sim
