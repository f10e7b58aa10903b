// The heaviest of any number of things, in fixed memory.
//
// Source    Space-Saving (Metwally, Agrawal, El Abbadi: Efficient Computation of Frequent and Top-k Elements in Data
//           Streams, 2005). A new entry replaces the lightest one and inherits its weight, but none of its counters.
// Invariant Whatever has more than 1/kEntriesMax of all weight is among the entries.
// Bounds    O(kEntriesMax) for each call, at worst.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace zabd::core {

template <class Entry, std::size_t kEntriesMax>
class HeavyHitters {
public:
    /// Adds weight to the entry with this hash for which `is_it` holds, and returns it. If there is none, the result is
    /// a new entry from `make`.
    Entry& weigh(std::size_t hash, std::uint64_t weight, auto is_it, auto make) {
        const auto tag = static_cast<char>(hash * 0x9e3779b97f4a7c15 >> 56);
        for (auto i = tags_.find(tag); i != std::string::npos; i = tags_.find(tag, i + 1)) {
            if (!is_it(entries_[i])) continue;
            weights_[i] += weight;
            return entries_[i];
        }
        if (entries_.size() < kEntriesMax) {
            tags_.push_back(tag);
            weights_.push_back(weight);
            return entries_.emplace_back(make());
        }
        dropped_some_ = true;
        const auto i = find_lightest();
        tags_[i] = tag;
        weights_[i] += weight;
        return entries_[i] = make();
    }

    /// In no order.
    [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }
    [[nodiscard]] bool dropped_some() const { return dropped_some_; }

private:
    /// Weights only grow, and many are equal. So the search resumes where it last ended.
    std::size_t find_lightest() {
        auto found = std::find(weights_.begin() + lightest_, weights_.end(), weight_min_);
        if (found == weights_.end()) {
            weight_min_ = std::ranges::min(weights_);
            found = std::ranges::find(weights_, weight_min_);
        }
        lightest_ = found - weights_.begin();
        return static_cast<std::size_t>(lightest_);
    }

    std::vector<Entry> entries_;
    std::string tags_;  // a byte of each entry's hash, so that a search reads little memory
    std::vector<std::uint64_t> weights_;
    std::uint64_t weight_min_ = 0;  // no entry is lighter, and all before lightest_ are heavier
    std::ptrdiff_t lightest_ = 0;
    bool dropped_some_ = false;
};

}  // namespace zabd::core
