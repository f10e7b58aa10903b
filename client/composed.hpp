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

/// Client::ensure_path().
boost::asio::awaitable<void> make_path(std::shared_ptr<Engine> engine, std::string path, CreateMode mode, AclList acl);

}  // namespace zabd::client
