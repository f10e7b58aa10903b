// A hash table from paths to nodes. It grows by one bucket at a time, so no insertion has to rebuild the table.
//
// Format    Linear hashing (Litwin, VLDB 1980). A bucket is one cache line of hashes and slots. If it is full, it links
//           to overflow buckets. Looking up a path that does not exist reads one cache line and no node, and splitting
//           a bucket reads no node either. About 14 bytes per entry.
// Use       The table stores hashes, not paths: the caller of find() chooses among the slots with the same hash.
#pragma once

#include "base/prefetch.hpp"
#include "znode/node.hpp"
#include "znode/stable_array.hpp"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace zabd::znode {

class PathIndex {
public:
    PathIndex() {
        while (buckets_.size() < kBucketsMin) buckets_.grow();
    }

    /// The slot under `hash` for which `matches(slot)`; kNoSlot if there is none.
    template <class Predicate>
    [[nodiscard]] Slot find(std::uint32_t hash, Predicate matches) const {
        for (const auto* bucket = &buckets_[bucket_of(hash)]; bucket; bucket = next(*bucket)) {
            for (auto places = bucket->places_of(hash); places != 0; places &= places - 1)
                if (const Slot slot = bucket->slots[std::countr_zero(places)]; matches(slot)) return slot;
        }
        return kNoSlot;
    }
    void add(std::uint32_t hash, Slot slot);
    /// Reserves capacity, which is cheapest while the table is empty.
    void reserve(std::size_t entries);
    /// The entry must exist.
    void remove(std::uint32_t hash, Slot slot);
    /// Removes one bucket if the table is sparse. False: it is not.
    bool shrink();
    /// find(hash) will be called soon.
    void prefetch(std::uint32_t hash) const { zabd::prefetch(&buckets_[bucket_of(hash)]); }

    [[nodiscard]] std::size_t size() const { return size_; }

private:
    struct Entry {
        std::uint32_t hash;
        Slot slot;
    };
    struct alignas(64) Bucket {
        std::array<std::uint32_t, 7> hashes;
        std::uint32_t count = 0;
        std::array<Slot, 7> slots;
        std::uint32_t overflow = kNone;  // index of the next bucket; only a full one has it, and it is not empty

        /// A bit for each entry with this hash. Branch-free, because the CPU could not predict the branches.
        [[nodiscard]] unsigned places_of(std::uint32_t hash) const {
#ifdef __SSE2__
            const auto four_from = [&](std::size_t first) {
                const auto four = _mm_loadu_si128(reinterpret_cast<const __m128i*>(&hashes[first]));
                const auto equal = _mm_cmpeq_epi32(four, _mm_set1_epi32(static_cast<int>(hash)));
                return static_cast<unsigned>(_mm_movemask_ps(_mm_castsi128_ps(equal))) << first;
            };
            const unsigned places = four_from(0) | four_from(3);
#else
            unsigned places = 0;
#pragma GCC unroll 7
            for (std::size_t i = hashes.size(); i > 0; --i) places = 2 * places + (hashes[i - 1] == hash ? 1 : 0);
#endif
            return places & ((1u << count) - 1);
        }
        void set(std::uint32_t place, Entry entry) {
            hashes[place] = entry.hash;
            slots[place] = entry.slot;
        }
        Entry pop() {
            --count;
            return Entry{hashes[count], slots[count]};
        }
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
    void empty_into_moving(Bucket& home_bucket);

    StableArray<Bucket> buckets_;
    StableArray<Bucket> overflows_;
    std::uint32_t free_overflow_ = kNone;     // linked by Bucket::overflow
    std::size_t low_mask_ = kBucketsMin - 1;  // buckets below (buckets_.size() & low_mask_) have been split
    std::size_t size_ = 0;
    std::vector<Entry> moving_;  // entries on their way to other buckets
};

}  // namespace zabd::znode
