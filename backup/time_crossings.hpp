// Where a history passes a given time, although the clocks that gave its transactions their times may have jumped.
//
// Crossing  a place where the times go from at most the wanted one to a later one. A steady clock has one. After each
//           step back across the wanted time there is another.
// Jump      A clock that was wrong for a while has also jumped ahead, by at least as much as it stepped back. So a
//           crossing between times that far apart may be this jump. If just one crossing cannot be, it is the moment.
//           Otherwise nobody knows, and the operator must choose.
// Beside    If the clock also stepped back just before or after a crossing, that crossing may be the jump ahead. The
//           transactions between the two then have wrong times, so the moment may be at either end of them.
// Effects   none.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

namespace zabd::backup {

class TimeCrossings {
public:
    /// A smaller step back is the usual difference between two leaders' clocks. The first crossing then counts.
    static constexpr std::int64_t kSkewMs = 1000;

    /// More than this between a leader and the members is a wrong clock.
    static constexpr std::int64_t kWrongClockMs = 60'000;

    explicit TimeCrossings(std::int64_t time_ms) : time_ms_(time_ms) {}

    // In the order of the history:
    /// The state at this time. What came before it is unknown.
    void add_state(Zxid zxid, std::int64_t time_ms) { add({zxid, time_ms}, false); }
    void add_transaction(Zxid zxid, std::int64_t time_ms) { add({zxid, time_ms}, true); }
    /// Nothing more had happened by this time.
    void add_idle_until(std::int64_t time_ms);
    /// By another clock, the last transaction had happened by this time.
    void add_upper_bound(std::int64_t time_ms);

    /// The last time is after the wanted one.
    [[nodiscard]] bool passed() const { return last_ && last_->time_ms > time_ms_; }

    /// The last zxid before each crossing that may be the moment, at least one. nullopt: it is where nothing is known.
    /// For a time after all others, the end of the history counts as a crossing.
    [[nodiscard]] std::vector<std::optional<Zxid>> candidates() const;

private:
    static constexpr auto kFar = std::numeric_limits<std::int64_t>::max();
    struct Mark {
        Zxid zxid;
        std::int64_t time_ms = 0;
    };
    struct Crossing {
        std::optional<Zxid> zxid;
        std::int64_t width_ms = kFar;
        std::optional<Zxid> other{};  // the other end of transactions with wrong times
    };
    struct StepBack {
        Mark from;
        std::int64_t ms = 0;

        [[nodiscard]] bool may_explain(const Crossing& crossing) const;
    };

    void add(Mark mark, bool follows_last);
    /// For one that does not cross the wanted time.
    void add_step_back(std::int64_t ms);

    std::int64_t time_ms_;
    std::optional<Mark> last_;
    std::vector<Crossing> crossings_;
    std::int64_t step_back_ms_ = kFar;  // the smallest one across the wanted time
    std::optional<StepBack> behind_;    // before the wanted time, and the clock has not caught up since
    std::int64_t widest_ms_ = 0;        // of the steps ahead since the last crossing
};

}  // namespace zabd::backup
