// Recursive delete. What fits into one request is one transaction, and more is deleted in parts, children first.
//
// Errors    Failure is thrown, and says how much was deleted.
#pragma once

#include "recipes/subtree/transaction.hpp"

namespace zabd::recipes::subtree {

/// Deletes a listed subtree. `paths` has parents before their children, and `condition` is for the root. Returns the
/// number of deleted nodes. Nodes that others delete meanwhile do not count. Those that others create meanwhile are
/// deleted too.
boost::asio::awaitable<std::size_t> remove_listed(client::Client& client, std::vector<std::string> paths,
                                                  Condition condition, Bounds bounds);

}  // namespace zabd::recipes::subtree
