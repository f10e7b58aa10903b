// What ClickHouse Keeper adds to ZooKeeper's client protocol: operations, and two nodes that announce them.
//
//   operation          request                   reply
//   filteredList       FilteredListRequest       NamesStatReply
//   listWithContents   ListWithContentsRequest   ContentsReply
//   checkNotExists     VersionedRequest          empty. NodeExists if the node has that version
//   createIfNotExists  CreateRequest             PathReply, also if the node exists
//   removeRecursive    RemoveRecursiveRequest    empty, also if there is no such node
//   checkStat          CheckStatRequest          empty. BadVersion if a field differs
//   tryRemove          VersionedRequest          empty, also if a delete would give NoNode, BadVersion or NotEmpty
//
// Use       The listings may be part of a multiRead, and the others of a multi.
// Format    In the log, each of the five writes is the creates and deletes that it amounts to, and then a check of the
//           root. They are part of a multi transaction, even if the operation came alone. So every member can apply
//           them, and the check shows the client's server where the operation ends.
//           A failed read in a multiRead keeps its own type and has no body. ClickHouse throws on ZooKeeper's form, and
//           ZooKeeper's clients cannot read this one.
// Source    ClickHouse 26. Its handshakes are in connect.hpp.
#pragma once

#include "wire/requests.hpp"
#include "wire/stat.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace zabd::wire {

/// ClickHouse reads this node once in a session. Flag n is the bit 0x80 >> n % 8 of byte n / 8.
inline constexpr std::string_view kFeatureFlagsPath = "/keeper/feature_flags";
/// Flags 0 to 10: the operations above, multiRead and its watches, persistent watches, and create2.
inline constexpr std::string_view kFeatureFlags = "\xff\xe0";
/// The same as a big-endian number, and Keeper's name of each flag.
inline constexpr std::uint16_t kAllFeatures = 0xffe0;
inline constexpr std::array<std::string_view, 11> kFeatureNames{
    "filtered_list",          "multi_read", "check_not_exists",   "create_if_not_exists", "remove_recursive",
    "multi_watches",          "check_stat", "persistent_watches", "create_with_stats",    "try_remove",
    "list_with_stat_and_data"};
[[nodiscard]] constexpr std::uint16_t feature_bit(std::size_t flag) {
    return static_cast<std::uint16_t>(0x8000U >> flag);
}

/// Read if there are no flags. The number n means the first n flags, and at most three.
inline constexpr std::string_view kApiVersionPath = "/keeper/api_version";
inline constexpr std::string_view kApiVersion = "2";  // as Keeper

[[nodiscard]] constexpr bool is_keeper_node(std::string_view path) {
    return path == kFeatureFlagsPath || path == kApiVersionPath;
}

enum class ChildFilter : std::uint8_t { kAll = 0, kNotEphemeral = 1, kEphemeral = 2 };

struct FilteredListRequest {
    Text path;
    bool watch = false;
    ChildFilter filter = ChildFilter::kAll;
    static void fields(auto& self, auto&& visit) { visit(self.path, self.watch, self.filter); }
};

struct ListWithContentsRequest {
    Text path;
    bool watch = false;
    ChildFilter filter = ChildFilter::kAll;
    bool with_stats = false;
    bool with_data = false;
    static void fields(auto& self, auto&& visit) {
        visit(self.path, self.watch, self.filter, self.with_stats, self.with_data);
    }
};

struct ContentsReply {
    std::vector<Text> names;
    Stat stat;                // of the parent
    std::vector<Stat> stats;  // this and `data`: in the order of the names, or empty if not asked for
    std::vector<Text> data;   // null is sent as empty
    static void fields(auto& self, auto&& visit) { visit(self.names, self.stat, self.stats, self.data); }
};

struct RemoveRecursiveRequest {
    Text path;
    std::int32_t nodes_max = 0;  // unsigned, and with the node itself. NotEmpty if there are more
    static void fields(auto& self, auto&& visit) { visit(self.path, self.nodes_max); }
};

struct CheckStatRequest {
    Text path;
    std::int32_t version = -1;
    Stat stat;  // a field of -1 matches any value
    static void fields(auto& self, auto&& visit) { visit(self.path, self.version, self.stat); }
};

}  // namespace zabd::wire
