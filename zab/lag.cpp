#include "zab/lag.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::zab {
namespace {

constexpr Millis kSampleEvery{50};
constexpr int kDecay = 10;
constexpr Millis kPeakMax{6000};  // so a peak decays within a minute
static_assert(Lag::kNegligible < Lag::kUnproven);
static_assert(Lag::kUnproven < Lag::kSlow);

}  // namespace

void Lag::measure(Instant now, const Progress& progress) {
    // A new role may know of fewer commits than the last one.
    while (!unfinished_.empty() && unfinished_.back().zxid > progress.committed) unfinished_.pop_back();
    while (!unfinished_.empty() && unfinished_.front().zxid <= progress.finished) unfinished_.pop_front();
    const bool sample = unfinished_.empty() ? progress.committed > progress.finished
                                            : progress.committed > unfinished_.back().zxid &&
                                                  now - unfinished_.back().at >= kSampleEvery;
    if (sample) unfinished_.push_back({now, progress.committed});
    ZABD_ASSERT(unfinished_.empty() || unfinished_.front().zxid > progress.finished);
    ZABD_ASSERT(unfinished_.empty() || unfinished_.back().zxid <= progress.committed);
    current_ = std::max(progress.stalled, unfinished_.empty() ? Millis(0) : now - unfinished_.front().at);
    note_peak(now, current_);
}

void Lag::note_peak(Instant now, Millis lag) {
    now_ = now;
    decayed_at_ = std::max(decayed_at_, now + kDecay * std::clamp(lag, Millis(0), kPeakMax));
}

Millis Lag::recent() const { return std::max(current_, (decayed_at_ - now_) / kDecay); }

std::string Lag::text(Millis stalled, bool disk_full) const {
    const auto time = std::to_string(current_.count()) + " ms";
    if (stalled < current_) return "this server lags " + time + " behind the quorum: check its disk and network";
    return std::string(disk_full ? "our disk is full, and" : "our disk") + " has not finished a write for " + time;
}

std::string stall_text(Millis stalled) {
    if (stalled <= Lag::kSlow) return {};
    return "our disk has not finished a write for " + std::to_string(stalled.count() / 1000) + " s";
}

}  // namespace zabd::zab
