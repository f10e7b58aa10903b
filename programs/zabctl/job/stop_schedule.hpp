// Decides when a job gets SIGTERM and SIGKILL. A job is a command with the processes that it starts.
//
// Effects   none. The time is an argument.
//
// - Whatever else happens, the job gets both signals by the times of its latest lease.
// - While the lease is renewed, a command that is asked once to stop may take any time. In all other cases SIGKILL
//   comes at most `grace` after SIGTERM.
// - The job gets SIGTERM once. systemd signals all processes of a unit, and a shell all of a group, one after the
//   other. So a request to stop waits for kSettle, and then reached() tells who has the signal already.
#pragma once

#include "base/time.hpp"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <utility>

namespace zabd::zabctl {

struct JobLease {
    /// Below it, a partitioned member answers for longer than confirmed() assumes.
    static constexpr Millis kSessionTimeoutMin{4000};

    Instant terminate_at{};
    Instant kill_at{};

    /// A server has answered a request that was made at `asked`. A partitioned member answers for a quarter of the
    /// timeout (docs/internals/zab.md), so the session is sure to live only for the other three quarters.
    [[nodiscard]] static JobLease confirmed(Instant asked, Millis session_timeout) {
        return {asked + session_timeout * 6 / 10, asked + session_timeout * 7 / 10};
    }
    /// Never runs out. If it is revoked, the job has all of its grace.
    [[nodiscard]] static JobLease unlimited() { return {Instant(Millis::max() / 2), Instant::max()}; }
};

/// The processes that got SIGTERM from somebody else. The shared group is that of zabctl.
enum class Reached : std::uint8_t { kNone, kSharedGroup, kAll };

class StopSchedule {
public:
    /// After the command, the least time for a `tee` to write its last lines, or for a daemon to detach.
    static constexpr Millis kLinger{500};
    static constexpr Millis kSettle{100};

    StopSchedule(JobLease lease, Millis grace) : lease_(lease), grace_(grace) {}

    void renew(JobLease lease) { lease_ = lease; }
    /// The next holder may be running already.
    void revoke(Instant now) {
        lost_ = true;
        end(now, std::min(grace_, lease_.kill_at - lease_.terminate_at));
    }
    /// The same signal again within kSettle is no second request: timeout(1) signals its child, and then its group.
    void request_stop(Instant now, int signal) {
        const bool echo = signal == asked_by_ && now <= asked_at_ + kSettle;
        if (std::exchange(asked_by_, signal) != 0 && !echo) kill_at_ = std::min(kill_at_, now + kSettle + grace_);
        if (!echo) asked_at_ = now;
        terminate(now + kSettle);
    }
    /// SIGTERM has reached the supervisor, which is alone in its group. It may be a job's `kill $PPID`.
    void supervisor_signalled(Instant now) {
        supervisor_signalled_ = true;
        terminate(now + kSettle);
    }
    /// SIGTERM has reached the witness, a process in zabctl's group that nobody would signal by itself.
    void witness_signalled(Instant now) { witness_counts_until_ = now + 10 * kSettle; }
    void wrapper_ended(Instant now) { end(now, grace_); }
    /// The remaining processes have `grace` to end by themselves. A further call begins that time anew.
    void linger(Instant now) {
        if (!terminated_) linger_until_ = now + std::max(grace_, kLinger);
    }
    void command_ended(Instant now) {
        command_ended_ = true;
        linger_until_ = now + kLinger;
        if (terminated_) end(linger_until_, grace_);
    }

    /// The signal to send now, or 0. SIGTERM is due once, and SIGKILL at every call from its time on.
    [[nodiscard]] int poll_signal(Instant now) {
        if (now >= lease_.terminate_at) {
            lost_ = true;
            end(now, grace_);
        }
        if (command_ended_ && !terminated_ && now >= std::min(terminate_at_, linger_until_)) end(now, grace_);
        if (now >= std::min(kill_at_, lease_.kill_at)) return SIGKILL;
        return now >= terminate_at_ && !std::exchange(terminated_, true) ? SIGTERM : 0;
    }
    [[nodiscard]] Instant next_signal_at() const {
        return std::min(terminated_ ? kill_at_ : std::min(terminate_at_, linger_until_),
                        lost_ ? lease_.kill_at : lease_.terminate_at);
    }
    [[nodiscard]] Reached reached() const {
        if (terminate_at_ > witness_counts_until_) return Reached::kNone;
        return supervisor_signalled_ ? Reached::kAll : Reached::kSharedGroup;
    }
    /// The command has ended, or SIGTERM is on its way.
    [[nodiscard]] bool ending() const { return command_ended_ || terminate_at_ != Instant::max(); }
    /// The lease was revoked, or has run out.
    [[nodiscard]] bool lost() const { return lost_; }

private:
    void terminate(Instant at) { terminate_at_ = std::min(terminate_at_, at); }
    void end(Instant at, Millis grace) {
        terminate(at);
        kill_at_ = std::min(kill_at_, at + grace);
    }

    JobLease lease_;
    Millis grace_;
    Instant terminate_at_ = Instant::max();
    Instant kill_at_ = Instant::max();
    Instant linger_until_ = Instant::max();
    Instant witness_counts_until_ = Instant::min();
    Instant asked_at_{};
    int asked_by_ = 0;  // a signal
    bool supervisor_signalled_ = false;
    bool command_ended_ = false;
    bool terminated_ = false;
    bool lost_ = false;
};

}  // namespace zabd::zabctl
