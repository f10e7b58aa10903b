// Finds where a history passes a target time, even if the clocks that stamped its transactions have jumped.
//
// - A crossing is a point at which the timestamps go from at most the target time to a later time. A steady clock gives
//   one crossing. Each backward step across the target time adds another.
// - A clock that was temporarily wrong has also jumped forward, by at least as much as it stepped back. So a crossing
//   whose two timestamps are that far apart may just be this jump. If exactly one crossing cannot be a jump, it is the
//   recovery target. Otherwise the time is ambiguous, and the operator must choose.
// - If the clock stepped back just before or after a crossing, that crossing may be the forward jump. The transactions
//   between the two then have wrong timestamps, so the target may be at either end of them.
//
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
    /// A smaller backward step is normal clock skew between two leaders, so the first crossing counts.
    static constexpr std::int64_t kSkewMs = 1000;

    /// If the clocks of a leader and the members differ by more than this, one of them is wrong.
    static constexpr std::int64_t kWrongClockMs = 60'000;

    explicit TimeCrossings(std::int64_t time_ms) : time_ms_(time_ms) {}

    // Call the add functions in zxid order.
    /// The state at this time. What came before it is unknown.
    void add_state(Zxid zxid, std::int64_t time_ms) { add({zxid, time_ms}, false); }
    void add_transaction(Zxid zxid, std::int64_t time_ms) { add({zxid, time_ms}, true); }
    /// No further transaction had committed by this time.
    void add_idle_until(std::int64_t time_ms);
    /// By another clock, the last transaction had happened by this time.
    void add_upper_bound(std::int64_t time_ms);

    /// True if the last timestamp is after the target time.
    [[nodiscard]] bool passed() const { return last_ && last_->time_ms > time_ms_; }

    /// The last zxid before each crossing that may be the target; never empty. nullopt stands for a crossing in a gap
    /// of the history. If the target time is after all timestamps, the end of the history counts as a crossing.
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
    /// Records a backward step that does not cross the target time.
    void add_step_back(std::int64_t ms);

    std::int64_t time_ms_;
    std::optional<Mark> last_;
    std::vector<Crossing> crossings_;
    std::int64_t step_back_ms_ = kFar;  // the smallest one across the target time
    std::optional<StepBack> behind_;    // before the target time, and the clock has not caught up since
    std::int64_t widest_ms_ = 0;        // of the steps ahead since the last crossing
};

}  // namespace zabd::backup
