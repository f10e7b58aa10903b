// ALIVE packets: a leader and its learners tell each other that they are alive, if both are zabd.
#pragma once

#include "base/time.hpp"

#include <string_view>

namespace zabd::zab {

/// The core gets the time every 100 ms if nothing else happens, so this is how often ALIVE is sent at most.
inline constexpr Millis kHeartbeatInterval{50};
/// With a peer that does not know wire::Alive: the data of a learner's ALIVE while its disk is full. Else there are none.
inline constexpr std::string_view kDiskFull = "full";

}  // namespace zabd::zab
