// What `lock`, `elect` and `register` have in common: the words of their program, and its run as a job.
#pragma once

#include "programs/zabctl/command.hpp"
#include "programs/zabctl/job/job.hpp"

#include <functional>
#include <string>
#include <vector>

namespace zabd::zabctl {

class JobRunner {
public:
    /// Declares PATH -- PROGRAM ARGUMENTS... and --kill-after. `listed` is what the command shows without a program.
    void declare(CLI::App& app, std::string& path, const std::string& listed);
    /// See Command::check_words().
    void check_words(const std::vector<std::string>& typed) const;
    [[nodiscard]] bool has_program() const { return !words().empty(); }

    /// Starts the job, awaits `attend`, and then the job's end. A JobSignals must exist.
    using Attend = std::function<boost::asio::awaitable<void>(Job&)>;
    boost::asio::awaitable<JobReport> run(const Context& context, JobLease lease, const Attend& attend) const;

private:
    [[nodiscard]] std::vector<std::string> words() const;

    std::string program_;
    std::vector<std::string> arguments_;  // the first one is "--" if it was given
    double kill_after_seconds_ = 10;
};

/// For a value of time_in_seconds(). The result can be added to any clock's time.
[[nodiscard]] Millis millis_of(double seconds);

/// Awaits the deletion of the session's nodes: at most for --timeout, and not beyond the end of the session. If it fails,
/// says that `what`, such as "lock", ends with the session.
boost::asio::awaitable<void> release_in_time(const client::Client& client, boost::asio::awaitable<void> release,
                                             std::string what, const Context& context);

}  // namespace zabd::zabctl
