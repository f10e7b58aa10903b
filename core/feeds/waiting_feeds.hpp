// The feeds that have sent everything, by what has to change for them to go on.
//
// Bounds    A change costs a look-up for each of its ancestors that is no longer than the longest root, and a step for
//           each feed that it wakes.
#pragma once

#include "base/assert.hpp"
#include "wire/feed.hpp"
#include "znode/path.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::core {

/// A Feed has the members `root`, `scope` and `place`. It stays at its address, and this class owns its `place`.
template <class Feed>
class WaitingFeeds {
public:
    void add(Feed& feed) {
        auto found = roots_.find(feed.root);
        if (found == roots_.end()) found = roots_.emplace(feed.root, Lists{}).first;
        auto& list = found->second[std::to_underlying(feed.scope.depth)];
        feed.place = list.size();
        list.push_back(&feed);
        longest_ = std::max(longest_, feed.root.size());
    }
    void remove(const Feed& feed) {
        const auto found = roots_.find(feed.root);
        ZABD_ASSERT(found != roots_.end());
        auto& list = found->second[std::to_underlying(feed.scope.depth)];
        ZABD_ASSERT(list.at(feed.place) == &feed);
        list.back()->place = feed.place;
        list[feed.place] = list.back();
        list.pop_back();
        erase_if_empty(found);
    }
    /// Removes the feeds that have `path` in their scope, and passes each to `wake`.
    void take(std::string_view path, auto&& wake) {
        for (std::size_t levels = 0; !roots_.empty(); ++levels, path = znode::parent_path(path)) {
            if (const auto found = path.size() <= longest_ ? roots_.find(path) : roots_.end(); found != roots_.end()) {
                for (auto depth = std::min(levels, kDepths - 1); depth < kDepths; ++depth)
                    for (auto* feed : std::exchange(found->second[depth], {})) wake(*feed);
                erase_if_empty(found);
            }
            if (path == znode::kRootPath) return;
        }
    }

private:
    static constexpr std::size_t kDepths = std::to_underlying(wire::Depth::kAll) + 1;
    using Lists = std::array<std::vector<Feed*>, kDepths>;
    struct Hash : std::hash<std::string_view> {
        using is_transparent = void;
    };
    using Roots = boost::unordered_flat_map<std::string, Lists, Hash, std::equal_to<>>;

    void erase_if_empty(typename Roots::iterator root) {
        if (std::ranges::all_of(root->second, &std::vector<Feed*>::empty)) roots_.erase(root);
        if (roots_.empty()) longest_ = 0;
    }

    Roots roots_;
    std::size_t longest_ = 0;
};

}  // namespace zabd::core
