// Recursive delete. What fits into one request is one transaction, and more is deleted in parts, children first.
//
// Errors    Failure is thrown, and says how much was deleted. The whole subtree is read before the first write.
#pragma once

#include "recipes/subtree/batches.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace zabd::recipes::subtree {

struct Removal {
    std::string root;
    Condition condition{};  // of the root
    bool keeps_root = false;
    /// Only the children that old_children.hpp selects, so the root stays. So does a child that is written meanwhile.
    std::optional<std::int64_t> before_ms{};
    Unreadable unreadable = Unreadable::kFail;
    /// If set, it gets each node that would be deleted, and nothing is.
    Batches::Check dry_run{};
};

/// Returns the number of deleted nodes. Nodes that others delete meanwhile do not count. Those that others create
/// meanwhile are deleted with their parent.
boost::asio::awaitable<std::size_t> remove_all(client::Client& client, Removal wanted, Bounds bounds,
                                               Supervision supervision = {});

}  // namespace zabd::recipes::subtree
