// What the tests of snapshots, feeds and caches share.
#pragma once

#include "recipes/feed.hpp"
#include "recipes/tree_cache.hpp"
#include "tests/recipes/support.hpp"

#include <map>
#include <string>
#include <vector>

namespace zabd::recipes::tests {

inline const client::Options kHastyReconnects{.backoff_min = 1ms, .backoff_max = 20ms};
/// Nobody may read the node, and everybody may do the rest.
inline const client::AclList kNoReaders{{31 & ~wire::kRead, {"world", "anyone"}}};

/// By path.
using TreeState = std::map<std::string, std::pair<std::string, client::Stat>>;

struct StateAt {
    TreeState nodes;
    Position position;
};

/// A snapshot after a sync, without the nodes that are unreadable.
asio::awaitable<StateAt> snapshot_of(client::Handle client, std::string root);
/// The same by plain reads, for a tree that does not change.
asio::awaitable<TreeState> read_one_by_one(client::Handle client, std::string root);
[[nodiscard]] TreeState state_of(const TreeCache& cache, const std::string& root);

/// Creates `parent`/0 and so on.
asio::awaitable<void> create_numbered(client::Handle client, std::string parent, int count, std::string data);
/// The cache has every write so far.
asio::awaitable<void> catch_up(client::Handle client, TreeCache& cache);
/// The next changes, at least `count` of them. Such as "+/a=1 ~/a=2 -/a"; ? is an unreadable node, and ! kReadAgain.
asio::awaitable<std::string> next_changes(Feed& feed, std::size_t count);

}  // namespace zabd::recipes::tests
