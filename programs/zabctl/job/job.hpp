// zabctl's side of a job that runs under a supervisor (supervisor.hpp).
//
// Use       No process of the job outlives this object, even if the supervisor was killed. So destroy it before the
//           lock is released.
#pragma once

#include "programs/zabctl/job/descendants.hpp"
#include "programs/zabctl/job/supervisor.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include <optional>
#include <string>

namespace zabd::zabctl {

class Job {
public:
    /// Throws Failure (kCannotRun).
    Job(const boost::asio::any_io_executor& executor, const JobOptions& options);
    ~Job();
    Job(const Job&) = delete;
    Job& operator=(const Job&) = delete;

    void renew(JobLease lease) { send({.kind = JobMessage::Kind::kRenew, .lease = lease}); }
    void revoke() { send({.kind = JobMessage::Kind::kRevoke}); }

    /// Returns once the command has ended, or the job is about to be stopped. Its processes may go on for long.
    boost::asio::awaitable<void> ending();
    /// May be called again after it was cancelled.
    boost::asio::awaitable<void> ended();
    /// Call it once, after ended(). Throws Failure if the command did not start, or the supervisor was killed.
    [[nodiscard]] JobReport result();

private:
    void send(const JobMessage& message);

    std::string program_;
    JobTerminal terminal_;
    Descendants processes_;
    boost::asio::posix::stream_descriptor socket_;
    boost::asio::posix::stream_descriptor running_;
    pid_t supervisor_ = 0;
    std::optional<JobReport> report_;  // the supervisor has seen the last process end
};

}  // namespace zabd::zabctl
