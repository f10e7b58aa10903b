// Bugs of recovery, planted between the CheckpointTwin and the production code that reads it. They corrupt the state
// and correct its digest, so that only the checkers can find the corruption.
#pragma once

#include "tests/sim/images.hpp"
#include "tests/sim/planted_bugs.hpp"

namespace zabd::sim {

/// The state as a starting server reads it.
[[nodiscard]] Images with_planted_bug(Images images, Planted planted);
/// The state as a leader streams it to a learner.
[[nodiscard]] Images streamed_with_planted_bug(Images images, Planted planted);

}  // namespace zabd::sim
