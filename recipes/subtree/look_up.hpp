// The reads beside a walk: of nodes whose paths are known.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>
#include <system_error>
#include <vector>

namespace zabd::recipes::subtree {

struct LookedUp {
    std::string path;
    std::error_code error{};  // if set, only the path is valid
    client::Stat stat{};
    client::AclList acl{};
};

/// One result for each path. Hundreds share a round trip.
boost::asio::awaitable<std::vector<LookedUp>> look_up(client::Handle client, std::vector<std::string> paths);

/// Afterwards reads show all writes that were acknowledged before. Throws Failure.
boost::asio::awaitable<void> catch_up(client::Handle client, std::string path);

}  // namespace zabd::recipes::subtree
