// Which ensemble a history belongs to. Two ensembles that formed independently may have the same zxids for different
// transactions, so a member with a history compares ensemble ids before it follows a leader.
//
// Limits    all histories from before ensemble ids existed share one id. Members do not get an ensemble's key under a
//           ZooKeeper leader, so a server that ever had a ZooKeeper server beside it has id 0. It recognises only
//           a restored history, by the epoch.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "wire/election_packets.hpp"

#include <cstdint>

namespace zabd::zab {

/// A history that is more epochs ahead than this was restored or recovered.
inline constexpr Epoch kRestoreEpochGap = 500;

/// `last`: last zxid of the log. 0: there is no history, or its ensemble is unknown.
[[nodiscard]] std::uint64_t ensemble_id(const HardState& state, Zxid last);
/// Are both ensembles known, and different? Then a server with a history of `own` would lose it to a leader of `other`.
[[nodiscard]] inline bool foreign(std::uint64_t own, std::uint64_t other) {
    return own != 0 && other != 0 && own != other;
}
/// The same for the sender of a notification. `epoch`: our current one.
[[nodiscard]] bool foreign(std::uint64_t own, std::int64_t epoch, const wire::Notification& said);
/// Our disk dates from when the ensemble was new, and we have not synchronised since. So it holds everything that we
/// ever acknowledged, which is nothing.
[[nodiscard]] bool founder(const HardState& state);

}  // namespace zabd::zab
