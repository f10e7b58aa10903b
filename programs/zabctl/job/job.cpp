#include "programs/zabctl/job/job.hpp"

#include "base/system/descriptor.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/job/job_signals.hpp"

#include <boost/asio/use_awaitable.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <thread>

namespace zabd::zabctl {

namespace asio = boost::asio;

namespace {

Failure cannot_run(const std::string& program, int error) {
    return {kCannotRun, fmt::format("cannot run {}: {}", program, std::strerror(error))};
}

}  // namespace

Job::Job(const asio::any_io_executor& executor, const JobOptions& options)
    : program_(options.words.front()), socket_(executor), running_(executor) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) < 0) throw cannot_run(program_, errno);
    const Descriptor supervisor_end(ends[1]);
    socket_.assign(ends[0]);
    std::array<int, 2> running{};
    if (::pipe2(running.data(), O_CLOEXEC) < 0) throw cannot_run(program_, errno);
    const Descriptor running_end(running[1]);
    running_.assign(running[0]);
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    supervisor_ = ::fork();
    if (supervisor_ == 0) supervise(supervisor_end.get(), running_end.get(), options, terminal_);
    const int error = errno;
    if (supervisor_ > 0) JobSignals::forward_to(supervisor_, ends[0]);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (supervisor_ < 0) throw cannot_run(program_, error);
}

Job::~Job() {
    ::kill(supervisor_, SIGKILL);
    JobSignals::forward_to(0, -1);
    while (::waitpid(supervisor_, nullptr, 0) < 0 && errno == EINTR) {
    }
    while (!report_ && !processes_.empty()) {
        processes_.kill();
        std::this_thread::sleep_for(Millis(20));
        while (::waitpid(-1, nullptr, WNOHANG) > 0) {
        }
    }
    terminal_.restore(!report_ || report_->lost || report_->exit_code > 128);
}

asio::awaitable<void> Job::ending() { co_await running_.async_wait(running_.wait_read, asio::use_awaitable); }

asio::awaitable<void> Job::ended() { co_await socket_.async_wait(socket_.wait_read, asio::use_awaitable); }

JobReport Job::result() {
    JobReport report;
    if (::recv(socket_.native_handle(), &report, sizeof report, MSG_DONTWAIT) != sizeof report)
        throw Failure(kFailed, fmt::format("killed {}, because its supervisor has died", program_));
    if (report.start_error != 0) throw cannot_run(program_, report.start_error);
    report_ = report;
    return report;
}

void Job::send(const JobMessage& message) { message.send(socket_.native_handle()); }

}  // namespace zabd::zabctl
