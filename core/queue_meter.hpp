// Measures the QueueFigures. The pipeline and the stages of clients' requests report to it; no decision depends on it.
//
// Cost      A read that is answered at once does not come here. A write takes a few additions. The rest is done once
//           for a batch, or for one transaction at a time.
// Precision The time of the batch of inputs, in ms.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/queue_figures.hpp"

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
    [[nodiscard]] const QueueFigures& figures() const { return figures_; }

    // --- clients' requests ---
    void held(std::size_t count) { figures_.held.add(count); }
    void write_admitted(Instant arrived) { figures_.write_admission.add(ms_since(arrived)); }
    /// A request has joined or left its session's queue, which now has this length.
    void joined(bool write, std::size_t length) {
        ++(write ? waiting_.writes : waiting_.reads);
        if (length == 1) ++waiting_.sessions;
        figures_.session_queue.add(length);
    }
    void left(bool write, std::size_t length) {
        --(write ? waiting_.writes : waiting_.reads);
        if (length == 0) --waiting_.sessions, ++run_.drained;
    }
    void read_released(Instant arrived) { figures_.read_wait.add(ms_since(arrived)), ++run_.reads; }
    void write_answered(std::size_t reads_released) { figures_.reads_after_write.add(reads_released); }

    // --- transactions ---
    void prepared(std::size_t changes) { figures_.changes_queued += changes; }
    void logged() { ++figures_.logged; }
    [[nodiscard]] bool wants_sample() const { return !sample_; }
    /// Follows a transaction that was just given to the log. `received`: from a leader.
    void sample(Zxid zxid, std::string_view txn, bool received);
    /// The role has ended, so the transaction may never be committed.
    void drop_sample() { sample_.reset(); }
    /// `queued`: the records that were not durable before.
    void durable(Zxid up_to, std::uint64_t queued);
    /// `first`: no other transaction waits to be applied.
    void committed(Zxid zxid, bool first) {
        ++figures_.committed;
        if (first) committed_at_ = now_.monotonic;
        if (sample_ && sample_->zxid == zxid) sample_committed();
    }
    /// `own`: it answers a client of this server.
    void applied(bool own) {
        (own ? figures_.own_apply_wait : figures_.other_apply_wait).add(ms_since(committed_at_));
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
    QueueFigures figures_;
};

}  // namespace zabd::core
