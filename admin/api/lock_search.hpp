// Finds the locks, elections, semaphores, barriers and queues below a path, however large the tree is.
//
// How       Contenders are ephemeral, so the search looks at all ephemerals. Entries of queues are not: for them it looks
//           at the oldest and the newest child of each node that has children.
// Order     by path, and queues after everything else.
// Bounds    It keeps kContendersMax ephemerals, and lists kEntriesMax entries of the first `queues_max` queues. The rest
//           of the queues and of their entries is only counted.
// Threads   Used on the admin thread only. It asks the core in slices.
#pragma once

#include "admin/locks/lock_layouts.hpp"
#include "admin/router.hpp"
#include "server/queries.hpp"
#include "wire/error_codes.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace zabd::admin {

struct FoundLocks {
    static constexpr std::size_t kContendersMax = 100'000;
    static constexpr std::size_t kEntriesMax = 50'000;

    wire::ErrorCode error = wire::ErrorCode::kOk;  // of the path itself
    std::vector<LockView> locks{};
    std::size_t queues_unlisted = 0;
    std::size_t looked_at = 0;  // nodes
    bool complete = true;       // false: there were more contenders
};

[[nodiscard]] boost::asio::awaitable<FoundLocks> search_locks(server::Queries& queries, Caller caller,
                                                              std::string below, std::size_t queues_max);

struct NodePreview {
    static constexpr std::size_t kBytesMax = 204;

    std::optional<std::string> data{};              // its beginning. nullopt: it has none, or may not be read
    std::optional<WallTime> first_in_line_since{};  // core/inspect/first_in_line.hpp
};
/// By path; without nodes that do not exist.
[[nodiscard]] boost::asio::awaitable<std::map<std::string, NodePreview>> preview_nodes(server::Queries& queries,
                                                                                       std::vector<wire::Id> who,
                                                                                       std::vector<std::string> paths);

}  // namespace zabd::admin
