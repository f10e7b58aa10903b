// Paths of nodes: joining them, and creating missing parents.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>
#include <string_view>

namespace zabd::recipes {

/// Joins "/a" and "b" to "/a/b", and "/" and "b" to "/b".
[[nodiscard]] std::string child_of(std::string_view path, std::string_view name);
/// The parent's path; "/" for the root itself.
[[nodiscard]] std::string_view parent_of(std::string_view path);
/// The options for a node of a recipe. They point to `acl`. An empty ACL means the client's default.
[[nodiscard]] client::CreateOptions with_acl(const client::AclList& acl,
                                             client::CreateMode mode = client::CreateMode::kPersistent);
/// Creates the missing ancestors of `path`, including those of the chroot.
boost::asio::awaitable<void> ensure_parent(const client::Handle& client, std::string_view path,
                                           const client::AclList& acl = {});

}  // namespace zabd::recipes
