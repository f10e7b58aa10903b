// Operations that need several requests. They keep the engine alive, so they may outlive the Client.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <memory>
#include <string>

namespace zabd::client {

/// Client::create_protected().
boost::asio::awaitable<Created> protected_create(std::shared_ptr<Engine> engine, const std::string& path,
                                                 std::string data, const CreateOptions& options, ProtectedName form);

/// Client::create_twins().
boost::asio::awaitable<Twins> protected_twins(std::shared_ptr<Engine> engine, const std::string& path,
                                              const std::string& twin_name, std::string data,
                                              const CreateOptions& options, CreateMode twin_mode);

/// For ensure_path(): the nodes are disposable (wire/disposable.hpp), or just persistent if their ACL lets us not write.
inline constexpr auto kDisposable = static_cast<CreateMode>(-1);

/// What the last node of a path is. kNode gets the given ACL in any case. An ancestor is needed only for a child.
enum class PathEnd : std::uint8_t { kNode, kAncestor };

/// Client::ensure_path() and ensure_parent().
boost::asio::awaitable<void> make_path(std::shared_ptr<Engine> engine, std::string path, CreateMode mode, AclList acl,
                                       PathEnd last);

/// Resets the sequence counter of a node.
/// Replaces a node without children by a persistent one with its data and ACL, in one transaction. Does nothing if
/// another client changes the node first. Throws kNoAuth also if the server hides a part of the ACL.
boost::asio::awaitable<void> recreate_node(Handle client, std::string path);

}  // namespace zabd::client
