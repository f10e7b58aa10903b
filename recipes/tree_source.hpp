// What keeps the copy of a TreeCache up to date: a snapshot and a feed, or with other servers a watch and reads.
//
// Threads   the client's executor.
#pragma once

#include "recipes/tree_copy.hpp"

#include <boost/asio/awaitable.hpp>

#include <memory>

namespace zabd::recipes {

class TreeSource {
public:
    /// A copy that is known to be behind for longer is stale. An election or a hot restart usually takes less.
    static constexpr client::Millis kLagMax{2'000};

    virtual ~TreeSource() = default;

    /// Loads the tree and follows it, until it throws. Returns if the server may offer a better source by now. In both
    /// cases it may be called again.
    virtual boost::asio::awaitable<void> follow() = 0;
    /// Whether the copy, if it is fresh, has all changes up to a zxid that the client has seen.
    [[nodiscard]] virtual bool has_reached(Zxid zxid) = 0;
    /// Makes the copy reach the client's last_zxid() soon, even if the tree is quiet.
    virtual void refresh() = 0;
    /// Once the copy has stopped, makes follow() end. Frees what the server keeps for this source.
    virtual void close() = 0;
};

// The copy outlives its source.

/// Its follow() throws kUnimplemented if the server has no feeds.
[[nodiscard]] std::shared_ptr<TreeSource> tree_by_feed(TreeCopy& copy);
[[nodiscard]] std::shared_ptr<TreeSource> tree_by_watch(TreeCopy& copy);

}  // namespace zabd::recipes
