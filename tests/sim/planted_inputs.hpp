// Bugs planted between the simulated world and a core: in the frames of clients, in the core's votes, and in its
// options.
#pragma once

#include "base/ids.hpp"
#include "core/options.hpp"
#include "tests/sim/planted_bugs.hpp"

#include <string>
#include <string_view>

namespace zabd::sim {

/// A frame from a client.
[[nodiscard]] std::string frame_with_planted_bug(std::string_view frame, Planted planted);
/// The payload of a notification that `self` sends.
[[nodiscard]] std::string vote_with_planted_bug(std::string payload, ServerId self, Planted planted);
[[nodiscard]] core::Options options_with_planted_bug(core::Options options, Planted planted);

}  // namespace zabd::sim
