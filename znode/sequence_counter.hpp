// A node's sequence counter: its count of children ever created, which numbers its sequential children.
//
// At 2^31 - 1 the counter is exhausted for as long as the node exists, and gives no more numbers. Creates that are not
// sequential still succeed. Each transaction carries the parent's new count, and the digest covers it.
//
// - zabd counts on from -2^31, so that cversion and pzxid still show each create. Before -1, which in a
//   transaction means "omitted", the count wraps again.
// - ZooKeeper proposes -2^31 too, but applies a count only if it is higher. So its counter stays, and the pzxid with
//   it. While a ZooKeeper server is a member, a zabd leader lets the counter stay as well.
#pragma once

#include <cstdint>

namespace zabd::znode {

inline constexpr std::int32_t kCreationsWrapped = INT32_MIN;
inline constexpr std::int32_t kCreationsOmitted = -1;
inline constexpr unsigned kSequenceWarningPercent = 75;
inline constexpr unsigned kSequenceExhaustedPercent = 100;

[[nodiscard]] constexpr bool sequence_exhausted(std::int32_t creations) {
    return creations < 0 || creations == INT32_MAX;
}

/// Rounded down.
[[nodiscard]] constexpr unsigned sequence_used_percent(std::int32_t creations) {
    if (creations < 0) return kSequenceExhaustedPercent;
    return static_cast<unsigned>(std::int64_t{creations} * kSequenceExhaustedPercent / INT32_MAX);
}

/// The count that a leader proposes for one more create.
[[nodiscard]] constexpr std::int32_t proposed_creations(std::int32_t creations, bool may_wrap) {
    const std::int32_t highest = creations < 0 ? kCreationsOmitted - 1 : INT32_MAX;
    if (creations < highest) return creations + 1;
    return may_wrap ? kCreationsWrapped : highest;
}

/// The count after a transaction that carries `proposed`.
[[nodiscard]] constexpr std::int32_t applied_creations(std::int32_t creations, std::int32_t proposed, bool may_wrap) {
    if (proposed == kCreationsOmitted) return creations == INT32_MAX ? creations : creations + 1;
    return proposed > creations || (may_wrap && proposed == proposed_creations(creations, true)) ? proposed : creations;
}

}  // namespace zabd::znode
