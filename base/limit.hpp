// The limits that a client can run into. Each time one does, the server counts it under the limit's name, and logs it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace zabd {

enum class Limit : std::uint8_t {
    // Of a tenant (znode/limit_rules.hpp).
    kRequests,
    kBytes,
    kSessions,
    kWatches,
    kEphemerals,
    // Of a subtree.
    kSoftQuota,
    kHardQuota,
    kSequenceCounter,
    // Of every client.
    kConnectionWatches,
    kEphemeralPaths,
    kMultiReadBytes,
    kTransactionBytes,
    kNotReading,
    // Of the server.
    kMemory,
    kWatchMemory,
    kDisk,
    kInFlight,
    kAnswerBytes,
    // Of ClickHouse Keeper's operations.
    kListingSize,
    kSubtreeSize,
};

inline constexpr std::array<std::string_view, 20> kLimitNames{
    "requests",           "bytes",           "sessions",         "watches",
    "ephemerals",         "soft_quota",      "hard_quota",       "sequence_counter",
    "connection_watches", "ephemeral_paths", "multi_read_bytes", "transaction_bytes",
    "not_reading",        "memory",          "watch_memory",     "disk",
    "in_flight",          "answer_bytes",    "listing_size",     "subtree_size"};
static_assert(kLimitNames.size() == static_cast<std::size_t>(Limit::kSubtreeSize) + 1);

[[nodiscard]] constexpr std::string_view name_of(Limit limit) { return kLimitNames[static_cast<std::size_t>(limit)]; }

}  // namespace zabd
