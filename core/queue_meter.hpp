// Measures the QueueStats. The pipeline and the stages of clients' requests report to it; no decision depends on it.
//
// Bounds    A read that is answered at once does not come here. A write takes a few additions. The rest is done once
//           for a batch, or for one transaction at a time.
// Time      All inputs of a batch have the same time, in ms.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/status.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace zabd::core {

class QueueMeter {
public:
    void set_time(Now now) {
        if (now_.monotonic == Instant{}) committed_at_ = now.monotonic;  // recovery has no time
        now_ = now;
    }
    [[nodiscard]] const QueueStats& stats() const { return stats_; }
    [[nodiscard]] std::uint64_t proposals_received() const { return proposals_received_; }

    // --- clients' requests ---
    void held(std::size_t count) { stats_.held.add(count); }
    void write_admitted(Instant arrived) { stats_.write_admission.add(ms_since(arrived)); }
    /// A request has joined or left its session's queue, which now has this length.
    void joined(bool write, std::size_t length) {
        ++(write ? waiting_.writes : waiting_.reads);
        if (length == 1) ++waiting_.sessions;
        stats_.session_queue.add(length);
    }
    void left(bool write, std::size_t length) {
        --(write ? waiting_.writes : waiting_.reads);
        if (length == 0) {
            --waiting_.sessions;
            ++run_.drained;
        }
    }
    void read_released(Instant arrived) {
        stats_.read_wait.add(ms_since(arrived));
        ++run_.reads;
    }
    void write_answered(std::size_t reads_released) { stats_.reads_after_write.add(reads_released); }

    // --- transactions ---
    void prepared(std::size_t changes) { stats_.changes_queued += changes; }
    void logged() { ++stats_.logged; }
    /// By a follower, while it serves.
    void proposal_received() { ++proposals_received_; }
    [[nodiscard]] bool wants_sample() const { return !sample_; }
    /// Follows a transaction that was just given to the log. `received`: from a leader.
    void sample(Zxid zxid, std::string_view txn, bool received);
    /// The role has ended, so the transaction may never be committed.
    void drop_sample() { sample_.reset(); }
    /// `queued`: the records that were not durable before.
    void durable(Zxid up_to, std::uint64_t queued);
    /// `first`: no other transaction waits to be applied.
    void committed(Zxid zxid, bool first) {
        ++stats_.committed;
        if (first) committed_at_ = now_.monotonic;
        if (sample_ && sample_->zxid == zxid) sample_committed();
    }
    /// `own`: it answers a client of this server.
    void applied(bool own) {
        (own ? stats_.own_apply_wait : stats_.other_apply_wait).add(ms_since(committed_at_));
        ++run_.commits;
    }
    /// Around transactions that are applied together.
    void begin_run(std::size_t commits_waiting) { run_ = {.before = waiting_, .commits_waiting = commits_waiting}; }
    void end_run();

private:
    struct Waiters {
        std::uint64_t writes = 0, reads = 0, sessions = 0;
    };
    struct Run {
        Waiters before;
        std::uint64_t commits_waiting = 0, commits = 0, reads = 0, drained = 0;
    };
    struct Sample {
        Zxid zxid;
        Instant logged;
        std::uint64_t age_ms;  // then
        bool awaits_log;
        bool awaits_commit;
    };

    [[nodiscard]] std::uint64_t ms_since(Instant then) const {
        return static_cast<std::uint64_t>((now_.monotonic - then).count());
    }
    void sample_committed();

    Now now_{};
    Instant committed_at_{};
    Waiters waiting_;
    Run run_;
    std::optional<Sample> sample_;
    QueueStats stats_;
    std::uint64_t proposals_received_ = 0;
};

}  // namespace zabd::core
