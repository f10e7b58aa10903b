// Resets the sequence counter of a node, for the recipes and for the server's own locks.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>

namespace zabd::client {

/// Replaces a node without children by a persistent one with its data and ACL, in one transaction. Does nothing if
/// another client changes the node first. Throws kNoAuth also if the server hides a part of the ACL.
boost::asio::awaitable<void> recreate_node(Handle client, std::string path);

}  // namespace zabd::client
