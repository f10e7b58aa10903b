#include "server/maintenance/archive_command.hpp"

#include "base/text.hpp"
#include "net/descriptor.hpp"
#include "storage/disk/file.hpp"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>

namespace zabd::server {
namespace {

// The exit code comes with the output, because the runtime collects every child process that ends.
constexpr std::string_view kExitMark = "zabd-exit-code=";
constexpr const char* kReportingScript = R"(/bin/sh -c "$0"; echo "zabd-exit-code=$?")";
constexpr std::size_t kOutputBytesKept = 200;
constexpr int kStopCheckMs = 50;

std::string with_file_name(std::string_view command, const std::string& name) {
    std::string text;
    for (std::size_t at = 0; at < command.size(); ++at) {
        const auto two = command.substr(at, 2);
        const bool file = two == "%p" || two == "%f";
        text += file ? std::string_view(name) : two.substr(0, 1);
        if (file || two == "%%") ++at;
    }
    return text;
}

/// In a process group of its own, without this server's descriptors and signal settings.
Result<pid_t> spawn_shell(std::string command, const std::filesystem::path& directory, int output) {
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    ::posix_spawn_file_actions_addchdir_np(&actions, directory.c_str());

    posix_spawnattr_t attributes;
    sigset_t signals;
    ::posix_spawnattr_init(&attributes);
    ::sigemptyset(&signals);
    ::posix_spawnattr_setsigmask(&attributes, &signals);
    ::sigaddset(&signals, SIGPIPE);
    ::posix_spawnattr_setsigdefault(&attributes, &signals);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);

    std::string shell = "/bin/sh", flag = "-c", script = kReportingScript;
    char* const arguments[] = {shell.data(), flag.data(), script.data(), command.data(), nullptr};
    pid_t process = 0;
    const int error = ::posix_spawn(&process, shell.c_str(), &actions, &attributes, arguments, environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return std::unexpected(storage::system_error(error, directory, "run zabd.archive.command"));
    return process;
}

/// The end of the output. Without kExitMark if the shell did not come to its end.
std::string await_output(pid_t process, int pipe, const std::atomic<bool>& stopping) {
    const auto deadline = std::chrono::steady_clock::now() + kArchiveCommandMax;
    std::string output;
    while (!output.contains(kExitMark) || !output.ends_with('\n')) {
        if (stopping || std::chrono::steady_clock::now() > deadline) return ::kill(-process, SIGKILL), output;
        if (pollfd readable{pipe, POLLIN, 0}; ::poll(&readable, 1, kStopCheckMs) <= 0) continue;
        std::array<char, 4096> buffer{};
        const auto count = ::read(pipe, buffer.data(), buffer.size());
        if (count <= 0) break;
        output.append(buffer.data(), count);
        output.erase(0, output.size() - std::min(output.size(), kOutputBytesKept));
    }
    return output;
}

}  // namespace

Result<void> run_archive_command(std::string_view command, const std::filesystem::path& file,
                                 const std::atomic<bool>& stopping) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return std::unexpected(storage::system_error(errno, file, "open a pipe"));
    const net::Descriptor pipe(ends[0]);
    const std::string name = file.filename();
    const auto process = spawn_shell(with_file_name(command, name), file.parent_path(), ends[1]);
    ::close(ends[1]);
    if (!process) return std::unexpected(process.error());
    const auto output = await_output(*process, ends[0], stopping);
    ::waitpid(*process, nullptr, 0);

    const auto mark = output.rfind(kExitMark);
    const auto code =
        mark == output.npos ? "" : trimmed(std::string_view(output).substr(mark + kExitMark.size()), "\n");
    if (code == "0") return {};
    const auto how = code.empty() ? "did not finish" : "ended with code " + printable(code);
    return failure(ErrorKind::kIo, "zabd.archive.command " + how + " for " + name + ": " +
                                       printable(trimmed(output.substr(0, mark), "\n")));
}

}  // namespace zabd::server
