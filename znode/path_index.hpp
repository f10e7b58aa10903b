// A hash table from paths to nodes. It grows by one bucket at a time, so no insertion has to rebuild the table.
//
// Layout    linear hashing (Litwin, VLDB 1980). A bucket is one cache line of hashes and slots. If it is full, it links
//           to overflow buckets. Looking up a path that does not exist reads one cache line and no node, and splitting
//           a bucket reads no node either. About 14 bytes per entry.
// Contract  stores hashes, not paths: the caller of find() chooses among the slots with the same hash.
#pragma once

#include "znode/node.hpp"
#include "znode/stable_array.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace zabd::znode {

class PathIndex {
public:
    PathIndex() {
        while (buckets_.size() < kBucketsMin) buckets_.grow();
    }

    /// The slot under `hash` for which `is_it(slot)`; kNoSlot if there is none.
    template <class Predicate>
    [[nodiscard]] Slot find(std::uint32_t hash, Predicate is_it) const {
        for (const auto* bucket = &buckets_[bucket_of(hash)]; bucket; bucket = next(*bucket)) {
            for (std::uint32_t i = 0; i < bucket->count; ++i) {
                const auto& entry = bucket->entries[i];
                if (entry.hash == hash && is_it(entry.slot)) return entry.slot;
            }
        }
        return kNoSlot;
    }
    void add(std::uint32_t hash, Slot slot);
    /// Makes room for so many entries, which is cheapest while there are none.
    void reserve(std::size_t entries);
    /// The entry must exist.
    void remove(std::uint32_t hash, Slot slot);
    /// find(hash) will be called soon.
    void prefetch(std::uint32_t hash) const { __builtin_prefetch(&buckets_[bucket_of(hash)]); }

    [[nodiscard]] std::size_t size() const { return size_; }

private:
    struct Entry {
        std::uint32_t hash;
        Slot slot;
    };
    struct alignas(64) Bucket {
        std::array<Entry, 7> entries;
        std::uint32_t count = 0;
        std::uint32_t overflow = kNone;  // index of the next bucket; only a full one has it, and it is not empty
    };
    static_assert(sizeof(Bucket) == 64);
    static constexpr std::uint32_t kNone = 0xffffffff;
    static constexpr std::size_t kBucketsMin = 64;

    [[nodiscard]] std::size_t bucket_of(std::uint32_t hash) const {
        const auto wide = hash & (2 * low_mask_ + 1);
        return wide < buckets_.size() ? wide : hash & low_mask_;
    }
    [[nodiscard]] const Bucket* next(const Bucket& bucket) const {
        return bucket.overflow == kNone ? nullptr : &overflows_[bucket.overflow];
    }
    void put(Bucket& home_bucket, Entry entry);
    std::uint32_t allocate_overflow();
    void split_one_bucket();

    StableArray<Bucket> buckets_;
    StableArray<Bucket> overflows_;
    std::uint32_t free_overflow_ = kNone;     // linked by Bucket::overflow
    std::size_t low_mask_ = kBucketsMin - 1;  // buckets below (buckets_.size() & low_mask_) have been split
    std::size_t size_ = 0;
    std::vector<Entry> moving_;  // scratch of split_one_bucket()
};

}  // namespace zabd::znode
