// The key of session passwords also identifies the ensemble. A leader sends it to its learners with the history.
//
// Format    16 random bytes, an 8-byte mark, and 8 random bytes, which are the ensemble's number. In ensembles that
//           formed before there was a mark, all 32 bytes are random.
#pragma once

#include "wire/quorum.hpp"

#include <cstdint>
#include <optional>

namespace zabd::wire {

/// Makes this the key of an ensemble that was new when its members got the key. Marking it again has no effect.
void mark_as_new(ClusterSecret& key);
/// The same, with this number for the ensemble.
void mark_as_new(ClusterSecret& key, std::uint64_t number);
void remove_mark(ClusterSecret& key);

/// Key rotation: replaces the first 16 bytes with those of `random`. The ensemble's number stays.
[[nodiscard]] ClusterSecret renewed(ClusterSecret key, const ClusterSecret& random);
/// Whether the keys are equal, or one was rotated from the other.
[[nodiscard]] bool of_one_ensemble(const ClusterSecret& one, const ClusterSecret& other);
/// The last eight bytes, with or without a mark.
[[nodiscard]] std::uint64_t key_number(const ClusterSecret& key);
/// Like key_number(), but nullopt if the key has no mark.
[[nodiscard]] std::optional<std::uint64_t> ensemble_number(const ClusterSecret& key);

}  // namespace zabd::wire
