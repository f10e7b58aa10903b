// The heaviest of any number of things, in fixed memory.
//
// Source    Space-Saving (Metwally, Agrawal, El Abbadi: Efficient Computation of Frequent and Top-k Elements in Data
//           Streams, 2005). A new entry replaces the lightest one and inherits its weight, but none of its figures.
// Promise   Whatever has more than 1/kEntriesMax of all weight is among the entries.
// Cost      O(kEntriesMax) for each call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace zabd::core {

template <class Entry, std::size_t kEntriesMax>
class HeavyHitters {
public:
    /// Adds weight to the entry with this hash for which `is_it` holds, and returns it. If there is none, the result is
    /// a new entry from `make`.
    Entry& weigh(std::size_t hash, std::uint64_t weight, auto is_it, auto make) {
        std::size_t lightest = 0;
        for (std::size_t i = 0; i < ranks_.size(); ++i) {
            if (ranks_[i].hash == hash && is_it(entries_[i])) {
                ranks_[i].weight += weight;
                return entries_[i];
            }
            if (ranks_[i].weight < ranks_[lightest].weight) lightest = i;
        }
        if (entries_.size() < kEntriesMax) {
            ranks_.push_back({hash, weight});
            return entries_.emplace_back(make());
        }
        dropped_some_ = true;
        ranks_[lightest] = {hash, ranks_[lightest].weight + weight};
        return entries_[lightest] = make();
    }

    /// In no order.
    [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }
    [[nodiscard]] bool dropped_some() const { return dropped_some_; }

private:
    struct Rank {
        std::size_t hash = 0;
        std::uint64_t weight = 0;
    };
    std::vector<Entry> entries_;
    std::vector<Rank> ranks_;  // of each entry; apart from them, so that a search reads little memory
    bool dropped_some_ = false;
};

}  // namespace zabd::core
