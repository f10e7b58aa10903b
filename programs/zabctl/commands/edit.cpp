// `edit`: edits a node's data in the user's editor. The write fails if the data has changed meanwhile. The temporary
// file is kept if it has changes that were not written.
#include "base/system/descriptor.hpp"
#include "base/system/spawn_program.hpp"
#include "base/utf8.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/input.hpp"
#include "programs/zabctl/runner.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

// glibc knows pidfds only from 2.36 on, so this file makes their system calls itself.
constexpr int kWaitForPidfd = 3;  // P_PIDFD

int spawn(const std::vector<std::string>& words) {
    const auto process = spawn_program({.arguments = words});
    if (!process)
        throw Failure(kCannotRun, fmt::format("cannot run {}: {}", words.front(), std::strerror(process.error())));
    const int handle = static_cast<int>(::syscall(SYS_pidfd_open, *process, 0));
    if (handle < 0)
        throw Failure(kCannotRun, fmt::format("cannot monitor {}: {}", words.front(), std::strerror(errno)));
    return handle;
}

/// Runs a program as a child process, which inherits the terminal, the open files and the environment.
class ChildProcess {
public:
    /// Starts the program words[0], which is searched in PATH. Throws Failure (kCannotRun).
    ChildProcess(const boost::asio::any_io_executor& executor, const std::vector<std::string>& words);

    /// Waits for the end of the process. Returns its exit code, or 128 + the signal that ended it, as shells do. May be
    /// called again after it was cancelled, but not after it has returned.
    boost::asio::awaitable<int> exited();
    void send(int signal);

private:
    boost::asio::posix::stream_descriptor handle_;  // a pidfd, which becomes readable when the process ends
};

ChildProcess::ChildProcess(const asio::any_io_executor& executor, const std::vector<std::string>& words)
    : handle_(executor, spawn(words)) {}

asio::awaitable<int> ChildProcess::exited() {
    co_await handle_.async_wait(handle_.wait_read, asio::use_awaitable);
    siginfo_t info{};
    ::syscall(SYS_waitid, kWaitForPidfd, handle_.native_handle(), &info, WEXITED, nullptr);
    co_return info.si_code == CLD_EXITED ? info.si_status : 128 + info.si_status;
}

void ChildProcess::send(int signal) { ::syscall(SYS_pidfd_send_signal, handle_.native_handle(), signal, nullptr, 0); }

/// A new file that only the user may read. Returns its name.
std::string write_draft(const std::string& data) {
    auto name = (std::filesystem::temp_directory_path() / "zabctl-edit-XXXXXX").string();
    if (const Descriptor file(::mkstemp(name.data())); !file.valid())
        throw Failure(kFailed, fmt::format("cannot create {}: {}", name, std::strerror(errno)));
    if (std::ofstream out(name, std::ios::binary); !(out << data << std::flush)) {
        const auto why = fmt::format("cannot write {}: {}", name, std::strerror(errno));
        ::unlink(name.c_str());
        throw Failure(kFailed, why);
    }
    return name;
}

/// The event loop keeps running, so that the session stays alive.
asio::awaitable<void> run_editor(const Context& context, std::string file) {
    ChildProcess editor(context.executor(),
                        {"/bin/sh", "-c", R"(eval "exec ${VISUAL:-${EDITOR:-vi}}" '"$1"')", "sh", file});
    std::exception_ptr interruption;
    try {
        const int code = co_await editor.exited();
        if (code == 0) co_return;
        throw Failure(kFailed, fmt::format("the editor ended with code {}, so nothing was written", code));
    } catch (const boost::system::system_error&) {
        interruption = std::current_exception();
    }
    // The editor may still save, and it has the terminal.
    co_await asio::this_coro::reset_cancellation_state();
    editor.send(SIGTERM);
    co_await editor.exited();
    std::rethrow_exception(interruption);
}

class Edit : public Command {
    std::string path_;
    std::string original_;
    std::string file_;

    void declare(CLI::App& app) override { path_argument(app, path_); }

    asio::awaitable<void> run(Context& context) override {
        original_ = (co_await read(context)).data;
        if (!is_utf8(original_) || original_.contains('\0'))
            throw Failure(kFailed, fmt::format("the data of {} is not text; use `get --raw` and `set -f`", path_));
        file_ = write_draft(original_);
        try {
            co_await run_editor(context, file_);
            co_await write(context);
        } catch (...) {
            const auto cause = failure_of(std::current_exception());
            if (!std::filesystem::exists(file_) || edited() == original_) {
                ::unlink(file_.c_str());
                throw;
            }
            throw Failure(cause.code(), fmt::format("{}; your text is in {}", cause.what(), file_));
        }
        ::unlink(file_.c_str());
    }

    asio::awaitable<client::NodeData> read(Context& context) const {
        auto* client = co_await context.client();
        const client::ReadOptions latest{.linearizable = true};
        co_return co_await at(path_, client->get(path_, latest));
    }

    /// Editors append a final newline, which would turn "5" into "5\n".
    [[nodiscard]] std::string edited() const {
        auto text = read_file(file_);
        if (text.ends_with('\n') && !original_.ends_with('\n')) text.pop_back();
        return text;
    }

    asio::awaitable<void> write(Context& context) const {
        const auto text = edited();
        if (text == original_) {
            context.output.show({{"path", path_}, {"changed", false}}, "Not changed");
            co_return;
        }
        // Compare the data: the version would not show a node that was deleted and created again.
        const auto now = co_await read(context);
        auto* client = co_await context.client();
        const client::VersionOptions options{.version = now.stat.version};
        try {
            if (now.data == original_) {
                const auto stat = co_await at(path_, client->set(path_, text, options));
                context.output.show({{"path", path_}, {"changed", true}, {"stat", json_of(stat)}}, "Set " + path_);
                co_return;
            }
        } catch (const Failure& failure) {
            if (failure.code() != kBadVersion) throw;
        }
        throw Failure(kBadVersion,
                      fmt::format("another client has changed {} meanwhile, so nothing was written", path_));
    }
};

}  // namespace

CommandEntry edit_command() { return entry<Edit>("edit", "Edits a node's data in $VISUAL or $EDITOR"); }

}  // namespace zabd::zabctl
