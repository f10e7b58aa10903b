#include "storage/log/sync_pacer.hpp"

#include <algorithm>
#include <utility>

namespace zabd::storage {

namespace {

using std::chrono::milliseconds;

constexpr milliseconds kStallMin{4};
constexpr int kStallPerUsual = 8;
constexpr milliseconds kStallsApartMax{350};         // a few periods of Linux's CPU quota
constexpr std::int64_t kSyncsBetweenStallsMin = 50;  // fewer are not what uses up a quota
constexpr SyncPacer::Duration kIntervalMax = milliseconds(1);
constexpr int kApartPerStallMax = 30;  // shorter stalls cost less than pacing would
constexpr milliseconds kPacingTime{10'000};
constexpr std::int64_t kSinglesOfLoneWriter = 4;

}  // namespace

SyncPacer::Duration SyncPacer::pause_after(const Sync& sync) {
    ++syncs_since_stall_;
    singles_ = sync.records > 1 ? 0 : singles_ + 1;
    if (sync.took >= kStallMin && sync.took >= kStallPerUsual * took_usual_) on_stall(sync);
    took_usual_ += (sync.took - took_usual_) / 16;

    const auto age = std::chrono::floor<milliseconds>(sync.ended - paced_at_);
    if (age >= kPacingTime || sync.large || singles_ >= kSinglesOfLoneWriter) return {};
    const auto interval = interval_ - interval_ * age.count() / kPacingTime.count() / 2;
    return std::max(interval - sync.took, Duration{});
}

void SyncPacer::on_stall(const Sync& stalled) {
    const auto now = stalled.ended;
    const auto apart = now - std::exchange(stalled_at_, now);
    const auto syncs = std::exchange(syncs_since_stall_, 0);
    if (apart > kStallsApartMax || syncs < kSyncsBetweenStallsMin) return;
    if (apart > kApartPerStallMax * stalled.took) return;
    interval_ = std::min(apart / syncs * 5 / 4, kIntervalMax);
    paced_at_ = now;
}

}  // namespace zabd::storage
