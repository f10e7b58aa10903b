// Timelines record which leadership wrote which transactions. Zxids alone cannot, because a copied or rolled-back data
// directory reuses the zxids of the original. zab/branches.hpp compares timelines.
#pragma once

#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace zabd {

enum class TimelineId : std::int64_t { kNone = 0 };

/// One leadership: an epoch of an ensemble, or a run of a standalone server. It may have written nothing.
struct Timeline {
    TimelineId id = TimelineId::kNone;  // random
    Zxid after{};                       // the last transaction that it inherited
    Zxid first{};                       // its own transactions begin here, and stay in this epoch
    bool alone = false;                 // its leader was the only voter that there could be
    bool sole_voter = false;            // its zoo.cfg made its leader the only voter; a reconfig may add others

    [[nodiscard]] bool may_have_written(Zxid zxid) const { return zxid >= first && zxid.epoch() == first.epoch(); }

    static void fields(auto& self, auto&& visit) {
        visit(self.id, self.after, self.first, self.alone, self.sole_voter);
    }
    friend bool operator==(const Timeline&, const Timeline&) = default;
};

/// The latest timelines of a history, oldest first and without a gap. ZooKeeper and releases before 0.4.0 keep none.
using Timelines = std::vector<Timeline>;
inline constexpr std::size_t kTimelinesMax = 128;

/// The transactions that a server or a file has.
struct Branch {
    Timelines timelines{};  // those that begin after `last` do no harm
    Zxid last{};
    Zxid committed{};  // as far as its holder knows

    static void fields(auto& self, auto&& visit) { visit(self.timelines, self.last, self.committed); }
    friend bool operator==(const Branch&, const Branch&) = default;
};

}  // namespace zabd
