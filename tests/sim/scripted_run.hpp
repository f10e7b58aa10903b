// A run of a fixed script: a number of writes by a few sessions through core, log and checkpoint, one after the other
// and without any delays. Every run makes the same calls to the disk, so each call can be made to fail in turn.
#pragma once

#include "storage/checkpoint/writer.hpp"
#include "storage/log/writer.hpp"
#include "tests/manual_clock.hpp"
#include "tests/sim/checkpoint_twin.hpp"
#include "tests/sim/disk.hpp"
#include "tests/sim/random.hpp"
#include "tests/sim/workload.hpp"
#include "wire/connect.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

namespace zabd::sim {

/// Identifies the state at one zxid.
struct StateDigest {
    std::uint64_t digest = 0;
    std::size_t nodes = 0;
    std::size_t ephemerals = 0;
    std::size_t sessions = 0;
    friend bool operator==(const StateDigest&, const StateDigest&) = default;
};

struct RecoveredState {
    Zxid zxid;
    StateDigest state;
};
/// Starts a server from the disk and returns the state that it recovers.
[[nodiscard]] Result<RecoveredState> recover_state(Disk& disk, const Images& checkpoint);

/// The same, and then the server opens so many sessions, one after the other, each of them durably. Returns the state
/// after that.
[[nodiscard]] Result<RecoveredState> recover_and_continue(Disk& disk, const Images& checkpoint, std::size_t sessions);

class ScriptedRun {
public:
    ScriptedRun(Disk& disk, std::size_t operations);

    /// Runs the script to its end or to the first error, at which a real process would stop.
    Result<void> run();

    [[nodiscard]] Zxid zxid_proposed() const { return zxid_proposed_; }
    [[nodiscard]] Zxid zxid_acknowledged() const { return zxid_acknowledged_; }
    [[nodiscard]] const CheckpointTwin& checkpoint() const { return checkpoint_store_; }
    /// The state after each zxid so far.
    [[nodiscard]] const std::map<Zxid, StateDigest>& states() const { return states_; }

private:
    Result<void> open();
    Result<void> operation(std::size_t number);
    Result<void> work_off();
    void connect(std::uint64_t connection);
    void send(std::uint64_t connection, std::string_view frame);
    void step(const core::Input& input);
    void finish_batch();

    Disk& disk_;
    std::size_t operations_;
    Random random_{300};
    Workload workload_;
    CheckpointTwin checkpoint_store_;
    ManualClock clock_;
    std::unique_ptr<core::Driver> driver_;
    std::unique_ptr<storage::LogWriter> log_;
    std::unique_ptr<storage::CheckpointWriter> checkpoint_;
    std::uint64_t connection_last_ = 0;
    Xid xid_last_ = 0;
    Zxid zxid_proposed_;
    Zxid zxid_acknowledged_;
    std::vector<Zxid> waiting_;  // proposed, not yet acknowledged
    std::map<Zxid, StateDigest> states_;
};

}  // namespace zabd::sim
