// What the followers of a world (follower.hpp) have met, to show that a run has tested it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

namespace zabd::sim {

enum class Fed : std::uint8_t {
    kSnapshot,
    kStalePage,
    kChange,
    kChangeForLookup,
    kHiddenChange,
    kUnlistedEnd,
    kDiskRead,
    kPause,
    kEndedWait,
    kInterruption,
    kOtherMember,
    kNoAuth,
    kReadAgain,
    kTooOld,
    kOtherHistory,
};

struct FedKind {
    std::string_view name;
    std::uint64_t
        per_10_seeds;  // the minimum. Only crowded worlds have kUnlistedEnd, and only restored ones kOtherHistory
};
/// By Fed.
inline constexpr std::array kFedKinds{
    FedKind{"complete snapshots", 50},
    FedKind{"pages behind the tree", 100},
    FedKind{"changes", 300},
    FedKind{"changes for lookups", 200},
    FedKind{"changes that ACLs hide", 10},
    FedKind{"session ends without a list", 3},
    FedKind{"reads from the disk", 100},
    FedKind{"windows used up", 100},
    FedKind{"waits ended by the caller", 100},
    FedKind{"interruptions", 50},
    FedKind{"continued at another member", 30},
    FedKind{"root not readable", 1},
    FedKind{"read again", 20},
    FedKind{"too old", 3},
    FedKind{"refused after a restore", 20},
};
static_assert(std::to_underlying(Fed::kOtherHistory) + 1 == kFedKinds.size());

struct FeedCounts {
    void add(Fed kind) { ++counts[std::to_underlying(kind)]; }
    void add(const FeedCounts& other) {
        for (std::size_t n = 0; n < counts.size(); ++n) counts[n] += other.counts[n];
    }
    [[nodiscard]] std::uint64_t of(Fed kind) const { return counts[std::to_underlying(kind)]; }

    std::array<std::uint64_t, kFedKinds.size()> counts{};
};

}  // namespace zabd::sim
