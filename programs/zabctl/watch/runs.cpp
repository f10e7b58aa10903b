#include "programs/zabctl/watch/runs.hpp"

#include "base/system/descriptor.hpp"
#include "base/text.hpp"
#include "ops/subtree/state_reader.hpp"
#include "programs/zabctl/job/job.hpp"
#include "programs/zabctl/job/job_signals.hpp"
#include "programs/zabctl/paced_output.hpp"
#include "programs/zabctl/skipped_nodes.hpp"
#include "recipes/attempts.hpp"
#include "recipes/waiting.hpp"
#include "recipes/within.hpp"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

/// A file in memory. Unlike a pipe, it is complete before the command starts, and values reach no disk.
class StateFile {
public:
    StateFile() : file_(::memfd_create("zabctl-state", MFD_CLOEXEC)) {
        if (!file_.valid()) fail();
    }

    void add(const Json& line) {
        constexpr std::size_t kBufferBytes = 64 << 10;
        buffer_.append(line.dump()).push_back('\n');
        if (buffer_.size() >= kBufferBytes) flush();
    }
    /// The descriptor, at the beginning of all lines.
    [[nodiscard]] int finish() {
        flush();
        ::lseek(file_.get(), 0, SEEK_SET);
        return file_.get();
    }

private:
    void flush() {
        if (::write(file_.get(), buffer_.data(), buffer_.size()) != std::ssize(buffer_)) fail();
        buffer_.clear();
    }
    [[noreturn]] static void fail() {
        throw Failure(kFailed, fmt::format("cannot keep the state for the command: {}", std::strerror(errno)));
    }

    Descriptor file_;
    std::string buffer_;
};

class Runs {
public:
    Runs(Context& context, Follower& follower, RunOptions options)
        : context_(context), follower_(follower), options_(std::move(options)) {}

    asio::awaitable<int> run() {
        constexpr client::Millis kPauseMin{1'000};
        constexpr client::Millis kPauseMax{60'000};
        constexpr int kNotFound = 127;
        if (follower_.followed().since) co_await await_burst(recipes::kNever);
        auto pause = kPauseMin;
        for (std::uint64_t runs = 1;; ++runs) {
            co_await read_state();
            const int code = co_await run_command();
            if (runs == 1 && (code == kCannotRun || code == kNotFound))
                throw Failure(kCannotRun, fmt::format("cannot run the command of --exec: exit code {}", code));
            if (runs == options_.count) co_return code;
            if (code != 0) require_reader();
            if (code != 0)
                context_.output.warning(fmt::format("the command failed with exit code {}; it runs again in {} s", code,
                                                    pause.count() / 1000));
            const auto again = code != 0 ? recipes::deadline_in(pause) : recipes::kNever;
            pause = code != 0 ? std::min(2 * pause, kPauseMax) : kPauseMin;
            co_await await_burst(mixed_ ? recipes::deadline_in(options_.settle) : again);
        }
    }

private:
    // --- waiting ---

    asio::awaitable<void> await_burst(recipes::Deadline deadline) {
        bool changed = true;
        if (deadline == recipes::kNever) {
            co_await await_change();
        } else {
            changed = co_await recipes::within(recipes::time_left(deadline), await_change());
        }
        const auto latest = recipes::deadline_in(10 * options_.settle);
        while (changed && !recipes::has_passed(latest))
            changed = co_await recipes::within(std::min(options_.settle, recipes::time_left(latest)), await_change());
    }

    asio::awaitable<void> await_change() {
        for (;;) {
            const auto events = co_await follower_.next();
            for (const auto& event : events) {
                if (follower_.is_change(event)) co_return;
                context_.output.message("zabctl: " + text_of(event.event));
            }
        }
    }

    // --- reading ---

    /// Goes on through any outage. A walk has read a state that existed if the watch has had no event meanwhile.
    asio::awaitable<void> read_state() {
        recipes::Backoff backoff;
        for (int walks = 0;; co_await recipes::pause_for(backoff.next())) {
            follower_.drop_queued();
            try {
                co_await read_once();
            } catch (const recipes::subtree::Failure& failure) {
                if (client::is_retryable(failure.error)) continue;
                throw;
            }
            mixed_ = !position_ && follower_.drop_queued();
            if (!mixed_ || ++walks > ops::subtree::kRereadsMax) break;
        }
        if (mixed_) context_.output.warning(ops::subtree::kMixedState);
        if (position_ && follower_.position()) follower_.skip_to(*position_);
    }

    asio::awaitable<void> read_once() {
        const auto& followed = follower_.followed();
        ops::subtree::StateReader reader(follower_.client(), followed.path,
                                         {.detail = recipes::subtree::Detail::kContents,
                                          .unreadable = recipes::subtree::Unreadable::kSkipBelowRoot,
                                          .sorted = true,
                                          .depth_max = followed.recursive ? SIZE_MAX : 1},
                                         follower_.of_keeper());
        state_.emplace();
        SkippedNodes hidden;
        try {
            while (const auto visit = co_await reader.next()) {
                Json line{{"path", visit->path}};
                const bool with_data = followed.recursive || visit->depth == 0;
                if (with_data && visit->readable) put_data(line, visit->data.value_or(""));
                if (with_data && !visit->readable) {
                    line["readable"] = false;
                    hidden.add(visit->path);
                }
                state_->add(line);
            }
        } catch (const recipes::subtree::Failure& failure) {
            if (failure.error != client::Errc::kNoNode) throw;
            context_.output.warning(followed.path + " does not exist, so the command gets no nodes");
        }
        if (!hidden.empty()) context_.output.warning("the command gets no data of " + hidden.text());
        position_ = reader.position();
    }

    // --- running ---

    asio::awaitable<int> run_command() {
        constexpr auto kVariable = "ZABD_POSITION";
        constexpr Millis kGrace{10'000};
        position_ ? ::setenv(kVariable, wire::position_text(*position_).c_str(), 1) : ::unsetenv(kVariable);
        require_no_stop();
        const JobOptions options{{"/bin/sh", "-c", options_.line}, JobLease::unlimited(), kGrace, state_->finish()};
        Job job(context_.executor(), options);
        co_await job.ended();
        const auto report = job.result();
        state_.reset();
        if (report.stopped[0] != 0)
            context_.output.warning(
                fmt::format("stopped processes that outlived the command: {}; start a daemon with "
                            "setsid",
                            printable(report.stopped.data())));
        require_no_stop();
        co_return report.exit_code;
    }

    /// During a run, the signals go to the job. That includes the SIGHUP of a terminal that is closed.
    void require_no_stop() const {
        const bool hung_up = on_terminal_ && JobTerminal().descriptor() < 0 && !inherited_ignoring(SIGHUP);
        if (JobSignals::interrupted() || hung_up) throw Failure(kInterrupted, "interrupted");
    }

    Context& context_;
    Follower& follower_;
    RunOptions options_;
    JobSignals signals_;
    bool on_terminal_ = JobTerminal().descriptor() >= 0;
    std::optional<StateFile> state_;
    std::optional<wire::Position> position_;  // of state_
    bool mixed_ = false;                      // state_ is from a walk, and has changed during it
};

}  // namespace

asio::awaitable<int> run_after_changes(Context& context, Follower& follower, RunOptions options) {
    Runs runs(context, follower, std::move(options));
    co_return co_await runs.run();
}

}  // namespace zabd::zabctl
