// Decides whether a single record for an idle log waits for a second one, so that both share an fsync.
//
// Why       Group commit joins only records that arrive during an fsync. But one commit often causes two writes a round
//           trip apart: a lock's former holder queues again, and the next holder releases it. Those never meet.
// Rules     The record waits for the time of four fsyncs, 1 ms at most. After each unsuccessful wait, the number of
//           records that do not wait doubles. So a lone writer waits for one write in a thousand.
// Source    PostgreSQL's commit_delay, with feedback in place of commit_siblings.
// Effects   none. The caller keeps the time.
#pragma once

#include <algorithm>
#include <chrono>

namespace zabd::storage {

class CommitDelay {
public:
    using Duration = std::chrono::microseconds;

    [[nodiscard]] static Duration length(Duration fsync) { return std::min(4 * fsync, kLengthMax); }

    /// For each such record. True: it waits, until end().
    [[nodiscard]] bool begin() {
        waiting_ = skips_ == 0;
        if (!waiting_) --skips_;
        return waiting_;
    }
    /// `joined`: another record has arrived. Waiting continues as long as about six in seven waits succeed.
    void end(bool joined) {
        waiting_ = false;
        // An even number, or each wait might hit the second record of a pair.
        skips_ = joined ? 0 : 2 * static_cast<int>(backoff_ / 2);
        backoff_ = joined ? backoff_ * 7 / 8 : std::min(2 * backoff_ + 1, kSkipsMax);
    }
    [[nodiscard]] bool waiting() const { return waiting_; }

private:
    static constexpr Duration kLengthMax{1'000};
    static constexpr double kSkipsMax = 1'000;

    bool waiting_ = false;
    int skips_ = 0;       // records before the next one that waits
    double backoff_ = 0;  // skips_ after the next unsuccessful wait
};

}  // namespace zabd::storage
