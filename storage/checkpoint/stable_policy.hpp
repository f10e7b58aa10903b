// Decides when the stable checkpoint (stable_checkpoint.hpp) is renewed, and which part of the log file copies need.
//
// Effects   none. Callers pass the time, and the position of the log in bytes (LogGrowth::bytes).
// Bounds    A renewal is due when the log has grown by the size of the records, and at least by a segment. So renewals
//           write about as much as the log does. No log is kept for a checkpoint once it has grown by kLagBytesMax more.
//
// The log after the current stable checkpoint is kept. That after a former one is kept while a copier may have it:
// - for kCopyMax after somebody opened it;
// - for as long again as it was current, up to kCopyMax, because an incremental copy skips a file that it has from its
//   last run. Under heavy load that would double the log, and no such file lives until the next run: hence kRunsApartMin.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

namespace zabd::storage {

class StablePolicy {
public:
    static constexpr Millis kCopyMax = std::chrono::hours(1);
    static constexpr Millis kRunsApartMin = std::chrono::minutes(1);
    static constexpr std::uint64_t kLagBytesMax = std::uint64_t{2} << 30;

    struct Base {
        Zxid zxid;
        std::uint64_t log_bytes = 0;  // the position of the log when it was written
    };

    /// The stable checkpoint from now on. nullopt: there is none.
    void set_current(std::optional<Base> base, Instant now) {
        if (current_) {
            const auto age = now - since_;
            const auto until = std::max(read_until_, age < kRunsApartMin ? now : now + std::min<Millis>(age, kCopyMax));
            if (until > now) former_.push_back({*current_, until});
        }
        current_ = base;
        since_ = read_until_ = now;
    }
    void note_opened(Instant now) { read_until_ = now + kCopyMax; }
    /// Forgets those whose time is over, or whose log is gone or too long. `interval_bytes`: between two renewals.
    void expire(Zxid log_begin, std::uint64_t log_bytes, std::uint64_t interval_bytes, Instant now) {
        const auto is_lost = [&](const Base& base) {
            return base.zxid < log_begin || log_bytes - base.log_bytes > interval_bytes + kLagBytesMax;
        };
        std::erase_if(former_, [&](const Former& one) { return one.until <= now || is_lost(one.base); });
        if (current_ && is_lost(*current_)) current_.reset();
    }
    void forget_former() { former_.clear(); }

    [[nodiscard]] const std::optional<Base>& current() const { return current_; }
    [[nodiscard]] bool has_former() const { return !former_.empty(); }
    /// The log after it is needed.
    [[nodiscard]] std::optional<Base> oldest() const { return former_.empty() ? current_ : former_.front().base; }
    [[nodiscard]] bool due(Zxid checkpointed, std::uint64_t log_bytes, std::uint64_t interval_bytes) const {
        return !current_ || (checkpointed > current_->zxid && log_bytes - current_->log_bytes >= interval_bytes);
    }

private:
    struct Former {
        Base base;
        Instant until;
    };

    std::optional<Base> current_;
    Instant since_{};            // of current_
    Instant read_until_{};       // a copy that has read current_ may run until then
    std::deque<Former> former_;  // oldest first
};

}  // namespace zabd::storage
