// I-STEP: each step of a core changes its durable state only as the protocol allows.
//   1. Each change of the hard state is saved. Its epochs do not decrease, and a history is not given up.
//   2. An epoch becomes the current one only if it is the accepted one, and a member that serves changes neither.
//   3. The key of another ensemble comes only with a promise or a synchronisation, so never while the member serves.
//   4. The log gets shorter only by a truncation or a snapshot, and never that of a leader.
//   5. The committed zxid is in the log, and decreases only by a snapshot.
#pragma once

#include "core/outputs.hpp"
#include "tests/sim/stage.hpp"
#include "zab/quorum_peer.hpp"

#include <optional>

namespace zabd::sim {

class TransitionsChecker {
public:
    /// After each step of one process, with the outputs of that step.
    void check(ServerId server, const zab::QuorumPeer& peer, std::span<const core::Output> outputs);

    struct Position {
        zab::Role role{};
        bool serving = false;
        Zxid last{};
        Zxid committed{};
    };
    struct State {
        Position position;
        HardState hard_state;
    };
    /// The rule that the step breaks; empty: none.
    [[nodiscard]] static std::string_view broken_rule(const State& before, const Position& now, const HardState& state,
                                                      std::span<const core::Output> outputs);

private:
    std::optional<State> before_;
};

}  // namespace zabd::sim
