#include "recipes/subtree/look_up.hpp"

#include "client/as_value.hpp"
#include "recipes/subtree/failure.hpp"

#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace zabd::recipes::subtree {

namespace asio = boost::asio;

asio::awaitable<std::vector<LookedUp>> look_up(client::Handle client, std::vector<std::string> paths) {
    constexpr std::size_t kAtOnce = 256;
    std::vector<LookedUp> nodes;
    while (nodes.size() < paths.size()) {
        // After a timeout, the other nodes need not wait for their own.
        if (!nodes.empty() && client::is_retryable(nodes.back().error)) {
            nodes.push_back({std::move(paths[nodes.size()]), nodes.back().error});
            continue;
        }
        std::vector<decltype(client.get_acl("", asio::deferred))> reads;
        for (auto i = nodes.size(); i < std::min(paths.size(), nodes.size() + kAtOnce); ++i)
            reads.push_back(client.get_acl(paths[i], asio::deferred));
        auto group = asio::experimental::make_parallel_group(std::move(reads));
        auto [order, errors, found] =
            co_await group.async_wait(asio::experimental::wait_for_all(), asio::use_awaitable);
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
