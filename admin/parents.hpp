// Creates a node with its missing ancestors.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <tuple>

namespace zabd::admin {

/// Sends no request for a node above one that exists, because the caller may lack the permission there.
[[nodiscard]] boost::asio::awaitable<boost::system::error_code> create_ancestors(client::Handle client,
                                                                                 std::string path,
                                                                                 client::CreateMode mode);

/// `parents`: the mode of missing ancestors; nullopt: none are created. They get no data and the open ACL, and stay if
/// the node's own creation fails. `data` and what `options` point to must outlive the coroutine.
[[nodiscard]] boost::asio::awaitable<std::tuple<boost::system::error_code, client::Created>> create_with_parents(
    client::Handle client, std::string path, std::string_view data, client::CreateOptions options,
    std::optional<client::CreateMode> parents);

}  // namespace zabd::admin
