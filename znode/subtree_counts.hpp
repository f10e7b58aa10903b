// Running counts of things that have a path, for a few chosen subtrees. Limits of tenants need them.
//
// Cost      each change looks at every chosen subtree. There are none unless an operator has set such a limit.
#pragma once

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace zabd::znode {

class SubtreeCounts {
public:
    using Tops = std::set<std::string>;

    /// From now on these subtrees are counted. True: the counts are 0, and the caller has to add() all that exists.
    [[nodiscard]] bool choose(const Tops& tops) {
        std::erase_if(counts_, [&](const auto& entry) { return !tops.contains(entry.first); });
        if (counts_.size() == tops.size()) return false;
        for (const auto& top : tops) counts_[top] = 0;
        return true;
    }
    void add(std::string_view path) {
        for (auto& [top, count] : counts_)
            if (is_at_or_below(path, top)) ++count;
    }
    void remove(std::string_view path) {
        for (auto& [top, count] : counts_) {
            if (!is_at_or_below(path, top)) continue;
            ZABD_ASSERT(count != 0);
            --count;
        }
    }
    /// `top` must have been chosen.
    [[nodiscard]] std::size_t in(const std::string& top) const { return counts_.at(top); }

private:
    std::map<std::string, std::size_t> counts_;
};

}  // namespace zabd::znode
