// Adds, changes and removes tenants, for zabctl and for HTTP.
//
// Rules     - The server checks a record before it is written, so none is stored where nothing would enforce it.
//           - A record is written before its subtree is created, and deleted with it. So the nodes are never open.
//           - If connected clients would lose access, or a member cannot say, the operator has to confirm.
//           - After an error of the connection, the same call may be repeated.
// Errors    As in questions.hpp.
#pragma once

#include "ops/tenants/questions.hpp"
#include "recipes/subtree/batches.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace zabd::ops::tenants {

struct Change {
    std::string name;
    /// Keys and values of znode::set_tenant_field(), in order. A number of bytes may have a unit: 100MiB.
    std::vector<std::pair<std::string, std::string>> fields{};
    bool confirmed = false;
};

/// What becomes of a subtree that is not empty.
enum class Nodes : std::uint8_t { kRefuse, kDelete, kLeaveOpen };

/// `client` is a super user's, without a chroot. Both results are the tenant, with "changed" and "warnings".
/// Unless the fields let somebody write, the grant of znode::default_tenant() is added, if the server has mTLS.
boost::asio::awaitable<Json> add(client::Client& client, const Members& members, Change wanted);
boost::asio::awaitable<Json> change(client::Client& client, const Members& members, Change wanted);
/// The result has "name", "subtree", "deleted" (a number of nodes) and "left_open".
boost::asio::awaitable<Json> remove(client::Client& client, const Members& members, std::string name, Nodes nodes,
                                    recipes::subtree::Bounds bounds, recipes::subtree::Supervision supervision = {});

}  // namespace zabd::ops::tenants
