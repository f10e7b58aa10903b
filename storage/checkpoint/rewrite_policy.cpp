#include "storage/checkpoint/rewrite_policy.hpp"

#include <algorithm>
#include <chrono>

namespace zabd::storage {

namespace {

constexpr Millis kRewriteMustLast = std::chrono::hours(1);  // else it was wasted
constexpr Millis kRewriteBackoffMin = std::chrono::minutes(2);
constexpr Millis kRetryDelayMin = std::chrono::seconds(10);
constexpr Millis kRetryDelayMax = std::chrono::hours(1);

}  // namespace

void RewritePolicy::note_batch(std::uint64_t bytes, Instant now) {
    while (!batches_.empty() && batches_.back().bytes <= bytes) batches_.pop_back();
    batches_.push_back({.bytes = bytes, .at = now});
}

void RewritePolicy::note_rewrite(const CheckpointSizes& before, Instant now) {
    backoff_ = repeats_last_rewrite(before) ? 4 * backoff_ : kRewriteBackoffMin;
    last_ = {.before = before, .at = now};
    oversized_since_.reset();
    retry_delay_ = {};
    retry_at_.reset();
}

void RewritePolicy::note_failure(Instant now) {
    retry_delay_ = std::clamp(2 * retry_delay_, kRetryDelayMin, kRetryDelayMax);
    retry_at_ = now + retry_delay_;
}

bool RewritePolicy::due(const CheckpointSizes& sizes, Instant now) {
    while (!batches_.empty() && now - batches_.front().at >= options_.recent) batches_.pop_front();
    if (last_ && now - last_->at < kRewriteMustLast && sizes.file_bytes > file_bytes_max(last_->before.dense_bytes))
        last_->wasted = true;
    if (sizes.file_bytes <= file_bytes_max(sizes.dense_bytes + working_bytes(sizes))) {
        oversized_since_.reset();
        return false;
    }
    if (!oversized_since_) oversized_since_ = now;
    return now - *oversized_since_ >= delay(sizes) && now >= retry_at_.value_or(now);
}

bool RewritePolicy::may_become_due(const CheckpointSizes& sizes) const {
    return sizes.file_bytes > file_bytes_max(sizes.dense_bytes);
}

std::uint64_t RewritePolicy::file_bytes_max(std::uint64_t bytes_needed) const {
    return bytes_needed / 4 * 7 + options_.slack_bytes;
}

/// LMDB keeps the pages that the last batch has replaced while it writes the next one. The bound is for batches in a
/// sparse file, which would change fewer pages in a dense one.
std::uint64_t RewritePolicy::working_bytes(const CheckpointSizes& sizes) const {
    return batches_.empty() ? 0 : std::min(2 * batches_.front().bytes, 3 * sizes.dense_bytes);
}

bool RewritePolicy::repeats_last_rewrite(const CheckpointSizes& sizes) const {
    return last_ && last_->wasted && 2 * sizes.dense_bytes + options_.slack_bytes > last_->before.dense_bytes &&
           sizes.file_bytes < 2 * last_->before.file_bytes;
}

Millis RewritePolicy::delay(const CheckpointSizes& sizes) const {
    return repeats_last_rewrite(sizes) ? backoff_ : options_.delay;
}

}  // namespace zabd::storage
