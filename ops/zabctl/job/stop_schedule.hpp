// Decides when a job gets SIGTERM and SIGKILL. A job is a command with the processes that it starts.
//
// Effects   none. The time is an argument.
//
// - Whatever else happens, the job gets both signals by the times of its latest lease.
// - While the lease is renewed, a command that is asked once to stop may take any time. In all other cases SIGKILL
//   comes at most `grace` after SIGTERM.
#pragma once

#include "base/time.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace zabd::zabctl {

struct JobLease {
    /// Below it, a partitioned member answers for longer than confirmed() assumes.
    static constexpr Millis kSessionTimeoutMin{4000};

    Instant terminate_at{};
    Instant kill_at{};

    /// A server has answered a request that was made at `asked`. A partitioned member answers for a quarter of the
    /// timeout (docs/zab.md), so the session is sure to live only for the other three quarters.
    [[nodiscard]] static JobLease confirmed(Instant asked, Millis session_timeout) {
        return {asked + session_timeout * 6 / 10, asked + session_timeout * 7 / 10};
    }
};

class StopSchedule {
public:
    /// After the command, the time for a `tee` to write its last lines, or for a daemon to detach.
    static constexpr Millis kLinger{500};

    StopSchedule(JobLease lease, Millis grace) : lease_(lease), grace_(grace) {}

    void renew(JobLease lease) { lease_ = lease; }
    /// The next holder may be running already.
    void revoke(Instant now) {
        lost_ = true;
        end(now, std::min(grace_, lease_.kill_at - lease_.terminate_at));
    }
    void request_stop(Instant now) {
        if (std::exchange(asked_, true)) end(now, grace_);
        terminate(now);
    }
    void terminate(Instant at) { terminate_at_ = std::min(terminate_at_, at); }
    void wrapper_ended(Instant now) { end(now, grace_); }
    void command_ended(Instant now) { end(now + kLinger, grace_); }

    /// The signal to send now, or 0. SIGTERM is due once, and SIGKILL at every call from its time on.
    [[nodiscard]] int poll_signal(Instant now) {
        if (now >= lease_.terminate_at) {
            lost_ = true;
            end(now, grace_);
        }
        if (now >= std::min(kill_at_, lease_.kill_at)) return SIGKILL;
        return now >= terminate_at_ && !std::exchange(terminated_, true) ? SIGTERM : 0;
    }
    [[nodiscard]] Instant next_signal_at() const {
        return std::min(terminated_ ? kill_at_ : terminate_at_, lost_ ? lease_.kill_at : lease_.terminate_at);
    }
    /// The lease was revoked, or has run out.
    [[nodiscard]] bool lost() const { return lost_; }

private:
    void end(Instant at, Millis grace) {
        terminate(at);
        kill_at_ = std::min(kill_at_, at + grace);
    }

    JobLease lease_;
    Millis grace_;
    Instant terminate_at_ = Instant::max();
    Instant kill_at_ = Instant::max();
    bool asked_ = false;
    bool terminated_ = false;
    bool lost_ = false;
};

}  // namespace zabd::zabctl
