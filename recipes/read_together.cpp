#include "recipes/read_together.hpp"

#include "recipes/in_flight.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

asio::awaitable<std::vector<std::optional<client::NodeData>>> get_together(client::Handle client,
                                                                           std::vector<std::string> paths) {
    // Even if all have the largest data, the reply is within Options::reply_bytes_max.
    std::size_t nodes_per_request = 63;
    std::size_t requests = 16;
    std::vector<std::optional<client::NodeData>> nodes;
    nodes.reserve(paths.size());
    while (nodes.size() < paths.size()) {
        const auto rest = std::span(paths).subspan(nodes.size());
        const auto request = [&](std::size_t index) {
            const auto batch = rest.subspan(index * nodes_per_request);
            client::MultiRead reads;
            for (const auto& path : batch.first(std::min(batch.size(), nodes_per_request))) reads.get(path);
            return client.multi_read(reads, {}, asio::deferred);
        };
        const auto count = std::min(requests, (rest.size() + nodes_per_request - 1) / nodes_per_request);
        auto replies = co_await in_flight<std::vector<client::MultiReadResult>>(count, request);
        for (std::size_t i = 0; i < count; ++i) {
            // That is how zabd refuses a reply that is too large.
            if (replies.errors[i] == Errc::kConnectionLoss && nodes_per_request > 1) {
                nodes_per_request /= 2;
                requests = 1;
                break;
            }
            throw_if(replies.errors[i], paths[nodes.size()]);
            for (auto& node : replies.results[i]) {
                if (node.error != Errc::kNoNode) throw_if(node.error, paths[nodes.size()]);
                nodes.emplace_back();
                if (!node.error) nodes.back() = client::NodeData{std::move(node.data), node.stat};
            }
        }
    }
    co_return nodes;
}

asio::awaitable<std::vector<std::optional<client::Stat>>> exists_together(client::Handle client,
                                                                          std::vector<std::string> paths) {
    std::vector<std::optional<client::Stat>> stats;
    while (stats.size() < paths.size()) {
        const auto rest = std::span(paths).subspan(stats.size());
        const auto request = [&](std::size_t index) { return client.exists(rest[index], asio::deferred); };
        const auto count = std::min(rest.size(), kReadsInFlight);
        const auto replies = co_await in_flight<std::optional<client::Stat>>(count, request);
        for (std::size_t i = 0; i < count; ++i) {
            throw_if(replies.errors[i], rest[i]);
            stats.push_back(replies.results[i]);
        }
    }
    co_return stats;
}

asio::awaitable<std::vector<client::MultiReadResult>> read_at_one_moment(client::Handle client, client::MultiRead reads,
                                                                         std::string path, Deadline deadline) {
    for (;;) {
        auto [error, results] = co_await client.multi_read(reads, {}, as_value);
        if (co_await retry_in_new_session(client, error, deadline)) continue;
        throw_if(error, path);
        if (results.size() != reads.size()) fail(Errc::kMarshallingError, path);
        co_return std::move(results);
    }
}

std::vector<std::string> children_of(const std::string& parent, const std::vector<std::string>& names) {
    std::vector<std::string> paths;
    paths.reserve(names.size());
    for (const auto& name : names) paths.push_back(child_of(parent, name));
    return paths;
}

}  // namespace zabd::recipes
