#include "programs/zabctl/job/job_runner.hpp"

#include "base/text.hpp"
#include "recipes/within.hpp"

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::zabctl {

namespace asio = boost::asio;

void JobRunner::declare(CLI::App& app, std::string& path, const std::string& listed) {
    path_argument(app, path);
    app.add_option("command", program_, "Program to run, after --; without it, list " + listed)
        ->type_name("-- PROGRAM ARGUMENTS...")
        ->check(not_empty());
    app.add_option(
           "--kill-after", kill_after_seconds_,
           "Grace period for processes that outlive the command, and between SIGTERM and SIGKILL (default: 10s)")
        ->transform(time_in_seconds())
        ->type_name(kTimeType);
    // Collect the program's arguments unparsed: a vector option of CLI11 would split an argument like [a,b].
    app.prefix_command()->fallthrough(false)->callback([this, &app] { arguments_ = app.remaining(); });
}

/// If the path is missing, the parser takes the program for it, and the program's first argument for the program.
void JobRunner::check_words(const std::vector<std::string>& typed) const {
    const auto mark = std::ranges::find(typed, "--");
    const std::vector<std::string> after(mark == typed.end() ? mark : mark + 1, typed.end());
    if (words() != after) throw Failure(kUsage, "expected one path, then --, and then the program; nothing was run");
    if (mark != typed.end() && (after.empty() || after.front().empty() || after.front() == "--"))
        throw Failure(kUsage, "the program after -- is missing");
}

asio::awaitable<JobReport> JobRunner::run(const Context& context, JobLease lease, const Attend& attend) const {
    const JobOptions options{.words = words(), .lease = lease, .grace = millis_of(kill_after_seconds_)};
    Job job(context.executor(), options);
    co_await attend(job);
    co_await job.ended();
    const auto report = job.result();
    if (report.stopped[0] != 0)
        context.output.message(
            fmt::format("zabctl: stopped processes that outlived the command: {}; let the command wait for them, or "
                        "raise --kill-after",
                        printable(report.stopped.data())));
    co_return report;
}

std::vector<std::string> JobRunner::words() const {
    std::vector<std::string> words;
    if (!program_.empty()) words.push_back(program_);  // after "--", new versions of CLI11 leave it in arguments_
    const bool marked = !arguments_.empty() && arguments_.front() == "--";
    words.insert(words.end(), arguments_.begin() + (marked ? 1 : 0), arguments_.end());
    return words;
}

Millis millis_of(double seconds) {
    constexpr double kSecondsMax = 1e9;
    return Millis(seconds > 0 ? static_cast<std::int64_t>(std::min(seconds, kSecondsMax) * 1000) : 0);
}

asio::awaitable<void> release_in_time(const client::Client& client, asio::awaitable<void> release, std::string what,
                                      const Context& context) {
    const auto left = std::chrono::ceil<Millis>(client.session_deadline() - std::chrono::steady_clock::now());
    const auto limit = std::clamp(left, Millis(0), context.settings.timeout);
    // A backlogged member would hold the release, and the next holder would wait for the session to expire.
    asio::steady_timer patience(client.get_executor(), limit / 3);
    patience.async_wait([handle = client::Handle(client)](const boost::system::error_code& cancelled) {
        if (!cancelled) handle.drop_connection();
    });
    std::string cause = "no server confirmed the release";
    try {
        const bool released = co_await recipes::within(limit, std::move(release));
        if (released) co_return;
    } catch (const boost::system::system_error& error) {
        if (error.code() != client::Errc::kNoAuth) throw;
        cause = fmt::format("the ACL of the {} or a tenant does not permit its release", what);
    }
    context.output.message(fmt::format("zabctl: {}; the {} ends with the session", cause, what));
}

}  // namespace zabd::zabctl
