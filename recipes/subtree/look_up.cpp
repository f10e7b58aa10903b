#include "recipes/subtree/look_up.hpp"

#include "client/as_value.hpp"
#include "recipes/in_flight.hpp"
#include "recipes/subtree/failure.hpp"

#include <boost/asio/deferred.hpp>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace zabd::recipes::subtree {

namespace asio = boost::asio;

asio::awaitable<std::vector<LookedUp>> look_up(client::Handle client, std::vector<std::string> paths) {
    std::vector<LookedUp> nodes;
    while (nodes.size() < paths.size()) {
        // After a timeout, the other nodes need not wait for their own.
        if (!nodes.empty() && client::is_retryable(nodes.back().error)) {
            nodes.push_back({std::move(paths[nodes.size()]), nodes.back().error});
            continue;
        }
        const auto first = nodes.size();
        const auto request = [&](std::size_t index) { return client.get_acl(paths[first + index], asio::deferred); };
        auto [errors, found] =
            co_await in_flight<client::NodeAcl>(std::min(paths.size() - first, kReadsInFlight), request);
        for (std::size_t i = 0; i < found.size(); ++i)
            nodes.push_back({std::move(paths[nodes.size()]), errors[i], found[i].stat, std::move(found[i].acl)});
    }
    co_return nodes;
}

asio::awaitable<void> catch_up(client::Handle client, std::string path) {
    const auto [error] = co_await client.sync(path, client::kAsValue);
    if (error) throw Failure{error, path};
}

}  // namespace zabd::recipes::subtree
