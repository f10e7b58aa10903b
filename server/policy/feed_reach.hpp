// Decides how much of the transaction log is kept so that feeds (wire/feed.hpp) can begin in the past.
//
// Rules     The log of the last minutes is kept, up to a number of transactions and of bytes. So a saturated server keeps
//           only seconds, and an idle one nothing. The log that a start finds counts as written at that moment.
//           Nothing else may lack the space: the log takes at most half of what the disk has beyond kFreeBytesMin.
// Bounds    one mark for each second of `age` in which the log has grown.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "storage/progress.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>

namespace zabd::server {

struct ReachLimits {
    Millis age = std::chrono::minutes(5);
    std::uint64_t transactions = 350'000;  // 1,000 writes a second, and those of sessions
    /// A write that has an fsync of its own takes whole blocks of 4 KiB. This allows two for each of 300,000.
    std::uint64_t bytes = std::uint64_t{2560} << 20;
};

class FeedReach {
public:
    static constexpr std::uint64_t kFreeBytesMin = std::uint64_t{2} << 30;  // with less, the health record may warn

    /// The log has the records after `begin`, up to `logged`.
    FeedReach(Zxid begin, Zxid logged) : after_(begin), logged_(logged) {}

    struct Facts {
        Instant now{};
        Zxid logged{};
        std::uint64_t log_bytes = 0;    // of all its files
        std::uint64_t spare_bytes = 0;  // free on its disk
    };
    /// Call it at every tick.
    [[nodiscard]] storage::LogReach advance(const ReachLimits& limits, const Facts& facts) {
        note(facts.now, facts.logged);
        const auto is_over = [&](const Mark& mark) {
            return facts.now - mark.at >= limits.age || transactions_ - mark.transactions >= limits.transactions;
        };
        for (; !marks_.empty() && is_over(marks_.front()); marks_.pop_front()) after_ = marks_.front().logged;
        if (facts.spare_bytes <= kFreeBytesMin) return {after_, 0};
        return {after_, std::min(limits.bytes, (facts.spare_bytes - kFreeBytesMin) / 2 + facts.log_bytes / 2)};
    }

private:
    /// The log had all records up to `logged` before `at`.
    struct Mark {
        Instant at;
        Zxid logged;
        std::uint64_t transactions = 0;
    };

    /// The count is too low by what an epoch has logged between the last call and its end.
    void note(Instant now, Zxid logged) {
        if (logged > logged_) {
            transactions_ += logged.counter() - (logged.epoch() == logged_.epoch() ? logged_.counter() : 0);
            logged_ = logged;
        }
        if (logged_ == (marks_.empty() ? after_ : marks_.back().logged)) return;
        if (marks_.empty() || marks_.back().at < now) marks_.push_back({now + std::chrono::seconds(1), {}});
        marks_.back().logged = logged_;
        marks_.back().transactions = transactions_;
    }

    Zxid after_;
    Zxid logged_;                     // the highest so far, even if it was truncated
    std::uint64_t transactions_ = 0;  // since the start
    std::deque<Mark> marks_;          // after after_, oldest first
};

}  // namespace zabd::server
