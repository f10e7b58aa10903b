// The parts of copy, move and import that the recursive delete and undo also use.
#pragma once

#include "admin/router.hpp"
#include "admin/services.hpp"
#include "ops/subtree/node_steps.hpp"
#include "recipes/subtree/batches.hpp"

namespace zabd::admin {

/// Deletes the node of the URL and all nodes below it. The references must outlive the coroutine.
boost::asio::awaitable<http::Response> delete_subtree(Services& services, const Call& call, client::Client& writer,
                                                      ops::subtree::Condition condition);
[[nodiscard]] ops::subtree::Bounds transaction_bounds(const Services& services);
[[nodiscard]] recipes::subtree::Supervision within_memory_of(const Call& call);
/// As failure_reply(), with `effect` at the end of the message.
[[nodiscard]] http::Response failure_with_effect(const std::error_code& error, std::string_view path,
                                                 std::string_view effect);

}  // namespace zabd::admin
