#include "zabctl/commands/child_process.hpp"

#include "base/arguments.hpp"
#include "zabctl/command_failure.hpp"

#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace zabd::zabctl {

namespace asio = boost::asio;

namespace {

// glibc knows pidfds only from 2.36 on, so this file makes their system calls itself.
constexpr int kWaitForPidfd = 3;  // P_PIDFD

int spawn(std::vector<std::string>& words) {
    const auto arguments = argument_pointers(words);
    pid_t process = 0;
    const int error = ::posix_spawnp(&process, arguments[0], nullptr, nullptr, arguments.data(), environ);
    if (error) throw Failure(kCannotRun, fmt::format("cannot run {}: {}", words.front(), std::strerror(error)));
    const int handle = static_cast<int>(::syscall(SYS_pidfd_open, process, 0));
    if (handle < 0)
        throw Failure(kCannotRun, fmt::format("cannot monitor {}: {}", words.front(), std::strerror(errno)));
    return handle;
}

}  // namespace

ChildProcess::ChildProcess(const asio::any_io_executor& executor, std::vector<std::string> words)
    : handle_(executor, spawn(words)) {}

asio::awaitable<int> ChildProcess::exited() {
    co_await handle_.async_wait(handle_.wait_read, asio::use_awaitable);
    siginfo_t info{};
    ::syscall(SYS_waitid, kWaitForPidfd, handle_.native_handle(), &info, WEXITED, nullptr);
    co_return info.si_code == CLD_EXITED ? info.si_status : 128 + info.si_status;
}

void ChildProcess::send(int signal) { ::syscall(SYS_pidfd_send_signal, handle_.native_handle(), signal, nullptr, 0); }

}  // namespace zabd::zabctl
