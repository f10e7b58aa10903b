// Quotas: limits that clients write below /zookeeper/quota, and the usage that the server writes beside them.
//
// Format    The quota of path P is in /zookeeper/quota/P/zookeeper_limits, its usage in .../zookeeper_stats. The text
//           is "count=N,bytes=N", optionally followed by "=;byteHardLimit=N;countHardLimit=N"; -1 means unset. A value
//           that does not parse counts as unset, as clients may write anything into these nodes.
//
// - A node counts for the deepest quota at or above it, so a quota's own node counts too. Bytes are data only. Usage is
//   counted here and never read from the text, which clients may overwrite.
// - Quotas on the root and on /zookeeper, which contains the quota nodes, are ignored.
#pragma once

#include "znode/path_trie.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::znode {

class Tree;

struct QuotaText {
    std::int64_t count = -1;
    std::int64_t bytes = -1;
    std::int64_t count_hard = -1;
    std::int64_t bytes_hard = -1;
};

/// Ignores the items after the first 256 bytes: each write below the quota parses the text.
[[nodiscard]] QuotaText parse_quota(std::string_view text);
[[nodiscard]] std::string usage_text(std::int64_t count, std::int64_t bytes);

/// The meaning of a node below /zookeeper/quota.
struct QuotaNode {
    enum class Role : std::uint8_t { kLimits, kStats };
    Role role = Role::kLimits;
    std::string_view quota_path;  // the path that has the quota
};
/// nullopt: `path` is not such a node.
[[nodiscard]] std::optional<QuotaNode> quota_node(std::string_view path);
[[nodiscard]] std::string limits_path(std::string_view quota_path);
[[nodiscard]] std::string stats_path(std::string_view quota_path);

struct QuotaDelta {
    std::int64_t count = 0;
    std::int64_t bytes = 0;

    QuotaDelta& operator+=(const QuotaDelta& other) {
        count += other.count;
        bytes += other.bytes;
        return *this;
    }
    friend QuotaDelta operator-(const QuotaDelta& delta) { return {-delta.count, -delta.bytes}; }
    friend bool operator==(const QuotaDelta&, const QuotaDelta&) = default;
};

/// The paths that have a quota, and their usage. Part of the state, derived from the tree.
class Quotas {
public:
    /// Path of the deepest quota at or above `path`; nullopt if there is none.
    [[nodiscard]] std::optional<std::string_view> covering(std::string_view path) const;
    /// If no such quota has been added, this looks at each quota below the path.
    [[nodiscard]] QuotaDelta usage(const Tree& tree, std::string_view quota_path) const;

    /// Has no effect on an existing quota. Usage that the new quota covers moves to it from the next quota above, and
    /// back with remove().
    void add(const Tree& tree, std::string_view quota_path);
    void remove(std::string_view quota_path);
    /// Adds to the usage of a quota, which must be the deepest one at or above the changed node.
    void charge(std::string_view quota_path, QuotaDelta delta);

    [[nodiscard]] bool empty() const { return usage_of_.empty(); }
    /// O(n): counts every usage again. For tests and the simulator.
    void check_invariants(const Tree& tree) const;

private:
    [[nodiscard]] QuotaDelta* usage_above(std::string_view quota_path);

    std::map<std::string, QuotaDelta, std::less<>> usage_of_;
    PathTrie paths_;  // of usage_of_
};

/// Which limit `delta` at `path` would exceed, after `in_flight` has been added to the usage.
enum class QuotaExcess : std::uint8_t { kNone, kSoft, kHard };
[[nodiscard]] QuotaExcess quota_excess(const Tree& tree, const Quotas& quotas, std::string_view path, QuotaDelta delta,
                                       QuotaDelta in_flight = {});

}  // namespace zabd::znode
