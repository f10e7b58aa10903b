#include "recipes/group_membership.hpp"

#include "recipes/paths.hpp"
#include "recipes/recheck.hpp"

#include <algorithm>
#include <span>
#include <vector>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::Errc;

namespace {

constexpr std::size_t kMembersPerRead = 64;  // nodes

template <class Nodes, class Value>
auto map_values(const Nodes& nodes, Value value) {
    std::map<std::string, decltype(value(nodes.begin()->second))> values;
    for (const auto& [id, node] : nodes) values.emplace(id, value(node));
    return values;
}

}  // namespace

PersistentEphemeral join_group(const client::Handle& client, std::string_view group, std::string_view id,
                               std::string data, client::AclList acl) {
    return {client, child_of(group, id), std::move(data), Leftover::kReplace, std::move(acl)};
}

asio::awaitable<Group::Members> Group::members() {
    const auto nodes = co_await read_members(nullptr);
    co_return map_values(nodes, [](const client::NodeData& node) { return node.data; });
}

asio::awaitable<Group::Members> Group::next() {
    for (;;) {
        if (!armed_) {
            const auto nodes = co_await read_and_watch_members();
            armed_ = true;
            auto present = map_values(nodes, [this](const client::NodeData& node) {
                return follow_ == Follow::kData ? node.stat.mzxid : node.stat.czxid;
            });
            if (last_returned_ != present) {
                last_returned_ = std::move(present);
                co_return map_values(nodes, [](const client::NodeData& node) { return node.data; });
            }
        }
        co_await wait_for_recheck(client_, watch_);
        armed_ = false;
    }
}

asio::awaitable<Group::Nodes> Group::read_and_watch_members() {
    if (follow_ == Follow::kMembers) co_return co_await read_members(&watch_);
    if (!following_data_) co_await client_.arm(watch_, path_, true);
    following_data_ = true;
    while (watch_.poll()) {
    }  // the read below includes the changes of these events
    co_return co_await read_members(nullptr);
}

asio::awaitable<Group::Nodes> Group::read_members(client::Watch* watch) {
    for (;;) {
        auto nodes = co_await try_read_members(watch);
        if (nodes) co_return *std::move(nodes);
    }
}

/// nullopt: the caller must try again.
asio::awaitable<std::optional<Group::Nodes>> Group::try_read_members(client::Watch* watch) {
    const client::ReadOptions options{.watch = watch, .linearizable = true};
    const auto [error, children] = co_await client_.children(path_, options, as_value);
    if (co_await retry_in_new_session(client_, error)) co_return std::nullopt;
    if (error == Errc::kNoNode) {
        co_await client_.ensure_path(path_, with_acl(acl_));
        co_return std::nullopt;
    }
    throw_if(error, path_);
    Nodes nodes;
    for (std::span<const std::string> rest = children.names; !rest.empty();) {
        const auto batch = rest.first(std::min(rest.size(), kMembersPerRead));
        rest = rest.subspan(batch.size());
        client::MultiRead reads;
        for (const auto& id : batch) reads.get(child_of(path_, id));
        auto [failed, results] = co_await client_.multi_read(reads, {}, as_value);
        if (co_await retry_in_new_session(client_, failed)) co_return std::nullopt;
        throw_if(failed, path_);
        for (std::size_t i = 0; i < batch.size(); ++i) {
            auto& node = results[i];
            if (node.error == Errc::kNoNode) continue;  // deleted since it was listed; the watch reports that
            throw_if(node.error, child_of(path_, batch[i]));
            nodes[batch[i]] = {.data = std::move(node.data), .stat = node.stat};
        }
    }
    co_return nodes;
}

}  // namespace zabd::recipes
