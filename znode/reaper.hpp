// Finds the containers and TTL nodes that are to be deleted. Each is checked again when its deletion is prepared.
//
// - Once per interval the reaper looks for containers without children that once had a child, or that are older than
//   the limit for never-used containers. It returns them at a limited rate.
// - TTL nodes come from the tree's index of deadlines, in rounds. A round begins when the deletions of the one before
//   are applied, so no node is proposed twice, and one that was saved by a write in flight is looked at again. Options
//   can subject them to the containers' interval and rate, as in ZooKeeper.
// - Nobody can refresh a TTL node during an outage. So nodes from before the end of an outage get a grace period: as
//   long as the outage has lasted, and one interval at most.
//
// Bounds    One call looks at a few thousand nodes at most. The next one resumes from there.
// Time      Ages are measured by the wall clock, like ctime and mtime; the interval by the monotonic clock.
#pragma once

#include "base/time.hpp"
#include "znode/tree.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

namespace zabd::znode {

struct ReaperOptions {
    Millis interval{60'000};  // how often to look for containers to delete
    std::uint32_t per_minute_max = 10'000;
    bool ttl_nodes_wait_for_interval = false;  // they go with the containers, at their rate, and not at their deadlines
    bool ttl_nodes_are_paced = false;          // they count for per_minute_max
    Millis never_used_max{0};                  // delete containers that never had a child after this time; 0: never
};

class Reaper {
public:
    static constexpr std::size_t kRoundNodesMax = 2048;

    explicit Reaper(const ReaperOptions& options)
        : interval_(options.interval),
          pause_(Millis(60'000 / std::max<std::uint32_t>(options.per_minute_max, 1))),
          never_used_max_(options.never_used_max),
          ttl_by_interval_(options.ttl_nodes_wait_for_interval),
          ttl_paced_(options.ttl_nodes_wait_for_interval || options.ttl_nodes_are_paced) {}

    static constexpr Millis kUnknownTime = Millis::max() / 2;
    struct Passed {
        Millis all;     // since the last call. kUnknownTime: this is the first one
        Millis served;  // the part in which clients could be heard
    };
    /// Call it with each batch of inputs, in any role.
    void time_passed(const Tree& tree, WallTime wall, Passed passed);

    struct Progress {
        Zxid proposed, applied;
    };
    /// Path of a node whose deletion the caller proposes now; nullopt: none at the moment. Call it again until it
    /// returns nullopt. The very first call only starts the interval.
    std::optional<std::string> next(const Tree& tree, const Now& now, Progress progress);
    /// The deletions that were proposed may never be applied.
    void leader_lost() {
        round_ = {};
        spared_.reset();
    }

private:
    using TtlEntry = Inventory::TtlDeadlines::value_type;
    struct Round {
        std::size_t size = 0;
        std::optional<Inventory::TtlDeadlines::key_type> last{};  // of the nodes that were returned
        std::optional<Zxid> end{};                                // it is over when this is applied
    };

    void look_for_containers(const Tree& tree, const Now& now);
    [[nodiscard]] bool due(const Node& container, WallTime wall) const;
    [[nodiscard]] const TtlEntry* due_ttl_node(const Tree& tree, WallTime wall, Progress progress);
    [[nodiscard]] std::string add_to_round(const Tree& tree, const TtlEntry& entry);

    Millis interval_;
    Millis pause_;  // between two deletions
    Millis never_used_max_;
    bool ttl_by_interval_;
    bool ttl_paced_;
    std::optional<Instant> scan_at_;
    std::optional<NodeId> scan_from_;  // a scan is under way
    std::optional<WallTime> scanned_;  // when the last scan began
    Instant next_at_{};
    std::deque<std::string> found_;
    Round round_;
    Millis grace_{0};  // what is left of the grace period
    WallTime outage_end_{};
    std::optional<Inventory::TtlDeadlines::key_type> spared_;  // during the grace, rounds begin after this node
};

}  // namespace zabd::znode
