// Running counts of the entries in a table of paths, for a few chosen subtrees. Limits of tenants need them.
//
// New ones  are counted in slices, while the table may change. Until that is done their counts are too low.
// Cost      each change looks at every chosen subtree. There are none unless an operator has set such a limit.
#pragma once

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace zabd::znode {

class SubtreeCounts {
public:
    using Tops = std::set<std::string>;

    /// From now on these subtrees are counted.
    void choose(const Tops& tops) {
        std::erase_if(counts_, [&](const auto& entry) { return !tops.contains(entry.first); });
        for (const auto& top : tops) counts_.try_emplace(top, Count{0, 0});
        behind_ = std::ranges::any_of(counts_, is_partial);
    }
    [[nodiscard]] bool is_behind() const { return behind_; }
    /// Counts up to `max` of the table's `slots` for a new subtree. at(slot) returns a path and its number of entries.
    void catch_up(std::size_t slots, std::size_t max, auto&& at) {
        if (!behind_) return;
        auto& [top, count] = *std::ranges::find_if(counts_, is_partial);
        for (; count.slots < slots && max != 0; ++count.slots, --max)
            if (const auto [path, entries] = at(count.slots); is_at_or_below(path, top)) count.entries += entries;
        if (count.slots == slots) count.slots = kAllSlots;
        behind_ = std::ranges::any_of(counts_, is_partial);
    }

    void add(std::size_t slot, std::string_view path) {
        for (auto& [top, count] : counts_)
            if (slot < count.slots && is_at_or_below(path, top)) ++count.entries;
    }
    void remove(std::size_t slot, std::string_view path) {
        for (auto& [top, count] : counts_) {
            if (slot >= count.slots || !is_at_or_below(path, top)) continue;
            ZABD_ASSERT(count.entries != 0);
            --count.entries;
        }
    }
    /// `top` must have been chosen.
    [[nodiscard]] std::size_t in(const std::string& top) const { return counts_.at(top).entries; }

private:
    static constexpr std::size_t kAllSlots = SIZE_MAX;
    struct Count {
        std::size_t entries;
        std::size_t slots;  // those before this one are counted
    };
    using Counts = std::map<std::string, Count>;
    static bool is_partial(const Counts::value_type& entry) { return entry.second.slots != kAllSlots; }

    Counts counts_;
    bool behind_ = false;
};

}  // namespace zabd::znode
