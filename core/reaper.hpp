// Finds the containers and TTL nodes that are to be deleted.
//
// Rule      once per interval it looks for containers without children that once had a child (or that are older than
//           the limit for never-used containers), and for TTL nodes without children whose last change is longer ago
//           than their TTL. It returns them at a limited rate. Each is checked again when its deletion is prepared.
// Cost      one call looks at a few thousand nodes at most. The next one goes on from there.
// Time      ages are measured by the wall clock, like ctime and mtime; the interval by the monotonic clock.
#pragma once

#include "base/time.hpp"
#include "core/options.hpp"
#include "znode/tree.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace zabd::core {

class Reaper {
public:
    explicit Reaper(const Options& options)
        : interval_(options.reap_interval),
          pause_(Millis(60'000 / std::max<std::uint32_t>(options.reaps_per_minute_max, 1))),
          never_used_max_(options.never_used_container_max) {}

    /// Path of a node to delete now; nullopt: none at the moment. Call it again until it returns nullopt.
    std::optional<std::string> next(const znode::Tree& tree, const Now& now);

private:
    void scan(const znode::Tree& tree, WallTime wall);
    [[nodiscard]] bool due(const znode::Node& node, WallTime wall) const;

    Millis interval_;
    Millis pause_;  // between two deletions
    Millis never_used_max_;
    std::optional<Instant> scan_at_;
    std::optional<NodeId> scan_from_;  // a scan is under way
    Instant next_at_{};
    std::deque<std::string> found_;
};

}  // namespace zabd::core
