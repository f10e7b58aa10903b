// Reads of many nodes that share their round trips.
//
// Rules     There is one result for each path, in the same order. nullopt: there is no such node. The results may be of
//           different moments. No watch is set.
// Errors    Any other error is thrown, with the path.
#pragma once

#include "client/client.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <vector>

namespace zabd::recipes {

/// Data and Stat. One request reads dozens of nodes, and a round trip a thousand.
boost::asio::awaitable<std::vector<std::optional<client::NodeData>>> get_together(client::Handle client,
                                                                                  std::vector<std::string> paths);

/// The Stat alone, for nodes whose data may be large or unreadable. A request for each node, hundreds in a round trip.
boost::asio::awaitable<std::vector<std::optional<client::Stat>>> exists_together(client::Handle client,
                                                                                 std::vector<std::string> paths);

/// Unlike the above, one request whose results are all of the same moment, each with its own error. It is repeated as
/// retry_in_new_session() allows. `path` is for the text of a failure.
boost::asio::awaitable<std::vector<client::MultiReadResult>> read_at_one_moment(client::Handle client,
                                                                                client::MultiRead reads,
                                                                                std::string path, Deadline deadline);

/// The paths of these children of `parent`.
[[nodiscard]] std::vector<std::string> children_of(const std::string& parent, const std::vector<std::string>& names);

}  // namespace zabd::recipes
