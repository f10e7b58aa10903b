#include "tests/recipes/following.hpp"

#include "recipes/paths.hpp"
#include "recipes/subtree/snapshot.hpp"

namespace zabd::recipes::tests {

asio::awaitable<StateAt> snapshot_of(client::Handle client, std::string root) {
    co_await client.sync();
    subtree::Snapshot snapshot(client, root);
    StateAt state;
    for (;;) {
        const auto node = co_await snapshot.next();
        if (!node) break;
        if (node->readable) state.nodes[node->path] = {node->data.value_or(""), node->stat};
    }
    state.position = snapshot.position();
    co_return state;
}

asio::awaitable<TreeState> read_one_by_one(client::Handle client, std::string root) {
    co_await client.sync();
    TreeState state;
    for (std::vector<std::string> paths(1, root); !paths.empty();) {
        const auto path = paths.back();
        paths.pop_back();
        const auto [error, node] = co_await client.get(path, {}, as_value);
        if (error == client::Errc::kNoNode || error == client::Errc::kNoAuth) continue;
        REQUIRE_FALSE(error);
        state[path] = {node.data, node.stat};
        const auto children = co_await client.children(path);
        for (const auto& name : children.names) paths.push_back(child_of(path, name));
    }
    co_return state;
}

TreeState state_of(const TreeCache& cache, const std::string& root) {
    const auto* node = cache.find(root);
    if (!node) return {};
    TreeState state{{root, {node->data, node->stat}}};
    for (const auto& name : cache.children(root)) state.merge(state_of(cache, child_of(root, name)));
    return state;
}

asio::awaitable<void> create_numbered(client::Handle client, std::string parent, int count, std::string data) {
    co_await client.ensure_path(parent);
    for (int number = 0; number < count;) {
        client::Multi some;
        for (std::size_t bytes = 0; number < count && bytes < 400'000; bytes += data.size() + 200)
            some.create(child_of(parent, std::to_string(number++)), data);
        co_await client.multi(some);
    }
}

asio::awaitable<void> catch_up(client::Handle client, TreeCache& cache) {
    co_await client.sync();
    co_await cache.settled();
}

asio::awaitable<std::string> next_changes(Feed& feed, std::size_t count) {
    std::string text;
    for (std::size_t seen = 0; seen < count;) {
        const auto changes = co_await feed.next();
        for (const auto& change : changes.list) {
            text.append(seen++ == 0 ? "" : " ").append(1, "+~-?!"[std::to_underlying(change.type)]).append(change.path);
            if (change.data && !change.data->empty()) text.append("=").append(*change.data);
        }
    }
    co_return text;
}

}  // namespace zabd::recipes::tests
