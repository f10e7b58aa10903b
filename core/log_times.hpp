// When each transaction was given to this server's log, and when it became durable there. No decision depends on it.
//
// Use       The caller reports every record in log order, and every truncation. A record's times are kept until it is
//           applied. Records that were in the log at the start have no times, and do not change of_applied().
// Time      All inputs of a batch have the same time, in ms.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>

namespace zabd::core {

class LogTimes {
public:
    struct Times {
        Zxid zxid;
        Instant logged{};   // given to the log
        Instant durable{};  // durable in the log
        Millis delayed{};   // of the time between them, the log's report waited so long for the checkpoint
    };

    void logged(Zxid zxid, Instant now) { times_.push_back({zxid, now, now}); }
    void durable(Zxid up_to, Instant now) {
        for (; durable_ < times_.size() && times_[durable_].zxid <= up_to; ++durable_) {
            auto& times = times_[durable_];
            times.durable = now;
            times.delayed = now - std::max(times.logged, delayed_since_.value_or(now));
        }
        delayed_since_.reset();
    }
    /// The log's reports wait for the checkpoint, until the next durable().
    void delay(Instant now) { delayed_since_ = delayed_since_.value_or(now); }
    /// The records after `up_to` are cut from the log.
    void truncated(Zxid up_to) {
        while (!times_.empty() && times_.back().zxid > up_to) times_.pop_back();
        durable_ = std::min(durable_, times_.size());
    }
    void applied(Zxid zxid) {
        while (!times_.empty() && times_.front().zxid <= zxid) {
            of_applied_ = times_.pop_front();
            if (durable_ != 0) --durable_;
        }
        ZABD_ASSERT(durable_ <= times_.size());
    }
    /// A snapshot has replaced the log.
    void clear() {
        times_.clear();
        durable_ = 0;
        delayed_since_.reset();
    }

    /// Of the last applied transaction that has times.
    [[nodiscard]] const Times& of_applied() const { return of_applied_; }

private:
    Ring<Times> times_;        // records given to the log and not yet applied, in log order
    std::size_t durable_ = 0;  // the first so many of times_ are durable
    Times of_applied_;
    std::optional<Instant> delayed_since_;
};

}  // namespace zabd::core
