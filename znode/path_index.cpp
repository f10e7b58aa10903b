#include "znode/path_index.hpp"

#include "base/assert.hpp"

#include <utility>

namespace zabd::znode {

namespace {

/// Entries per ten buckets, which have room for 70. With more, buckets overflow often; with fewer, memory is wasted.
constexpr std::size_t kEntriesPerTenBuckets = 45;

}  // namespace

void PathIndex::reserve(std::size_t entries) {
    while (entries * 10 > buckets_.size() * kEntriesPerTenBuckets) split_one_bucket();
}

void PathIndex::add(std::uint32_t hash, Slot slot) {
    reserve(++size_);
    put(buckets_[bucket_of(hash)], {hash, slot});
}

void PathIndex::put(Bucket& home_bucket, Entry entry) {
    auto* bucket = &home_bucket;
    while (bucket->overflow != kNone) bucket = &overflows_[bucket->overflow];
    if (bucket->count == bucket->slots.size()) {
        bucket->overflow = allocate_overflow();
        bucket = &overflows_[bucket->overflow];
    }
    bucket->set(bucket->count++, entry);
}

std::uint32_t PathIndex::allocate_overflow() {
    if (free_overflow_ != kNone) {
        auto& bucket = overflows_[free_overflow_];
        return std::exchange(free_overflow_, std::exchange(bucket.overflow, kNone));
    }
    return static_cast<std::uint32_t>(overflows_.grow());
}

/// Replaces the removed entry by the last one of the chain, so that only the last bucket has free places.
void PathIndex::remove(std::uint32_t hash, Slot slot) {
    Bucket* holder = nullptr;
    std::uint32_t place = 0;
    std::uint32_t* link = nullptr;  // to the last bucket; nullptr if that is the home bucket
    auto* bucket = &buckets_[bucket_of(hash)];
    for (;;) {
        for (auto places = bucket->places_of(hash); places != 0; places &= places - 1)
            if (const auto i = std::countr_zero(places); bucket->slots[i] == slot) {
                holder = bucket;
                place = i;
            }
        if (bucket->overflow == kNone) break;
        link = &bucket->overflow;
        bucket = &overflows_[*link];
    }
    ZABD_ASSERT(holder);
    ZABD_ASSERT(bucket->count > 0);
    holder->set(place, bucket->pop());
    if (bucket->count == 0 && link) bucket->overflow = std::exchange(free_overflow_, std::exchange(*link, kNone));
    --size_;
}

/// Splits the next bucket in turn: entries in whose hash the next higher bit is set move to a new bucket at the end.
void PathIndex::split_one_bucket() {
    auto& from = buckets_[buckets_.size() & low_mask_];
    buckets_.grow();
    if (buckets_.size() == 2 * (low_mask_ + 1)) low_mask_ = 2 * low_mask_ + 1;
    zabd::prefetch(&buckets_[buckets_.size() & low_mask_]);

    empty_into_moving(from);
    for (const auto& entry : moving_) put(buckets_[bucket_of(entry.hash)], entry);
}

/// Undoes the last split.
bool PathIndex::shrink() {
    const bool sparse = size_ * 10 * 3 / 2 < buckets_.size() * kEntriesPerTenBuckets;
    if (!sparse || buckets_.size() == kBucketsMin) return false;
    empty_into_moving(buckets_[buckets_.size() - 1]);
    if (buckets_.size() == low_mask_ + 1) low_mask_ /= 2;
    buckets_.shrink();
    for (const auto& entry : moving_) put(buckets_[bucket_of(entry.hash)], entry);
    return true;
}

void PathIndex::empty_into_moving(Bucket& home_bucket) {
    moving_.clear();
    while (home_bucket.count != 0) moving_.push_back(home_bucket.pop());
    for (auto i = std::exchange(home_bucket.overflow, kNone); i != kNone;) {
        auto& bucket = overflows_[i];
        while (bucket.count != 0) moving_.push_back(bucket.pop());
        i = std::exchange(bucket.overflow, std::exchange(free_overflow_, i));
    }
}

}  // namespace zabd::znode
