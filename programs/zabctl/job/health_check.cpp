#include "programs/zabctl/job/health_check.hpp"

#include "base/arguments.hpp"
#include "base/system/descriptor.hpp"
#include "client/as_value.hpp"
#include "recipes/within.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

/// Its input and output are a socket. It answers with the check's exit code, and kills its group when the socket closes.
/// So zabctl never signals a process id that may have been reused.
constexpr const char* kCheckKeeper = R"({ /bin/sh -c "$1" </dev/null >/dev/null; echo $?; } & read _; kill -s KILL 0)";

/// Returns errno, or 0.
int spawn_check_keeper(const std::string& line, int socket) {
    posix_spawn_file_actions_t files;
    ::posix_spawn_file_actions_init(&files);
    ::posix_spawn_file_actions_adddup2(&files, socket, STDIN_FILENO);
    ::posix_spawn_file_actions_adddup2(&files, socket, STDOUT_FILENO);
    ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    sigset_t ignored_here;
    ::sigemptyset(&ignored_here);
    ::sigaddset(&ignored_here, SIGPIPE);
    ::posix_spawnattr_setsigdefault(&attributes, &ignored_here);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF);
    std::vector<std::string> words{"sh", "-c", kCheckKeeper, "sh", line};
    const int error = ::posix_spawn(nullptr, "/bin/sh", &files, &attributes, argument_pointers(words).data(), environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&files);
    return error;
}

asio::awaitable<std::string> verdict_from(asio::posix::stream_descriptor& keeper) {
    std::array<char, 8> answer{};
    const auto [error, size] = co_await keeper.async_read_some(asio::buffer(answer), client::kAsValue);
    if (error == asio::error::operation_aborted) throw boost::system::system_error(error);
    if (error) co_return "it was killed";
    const std::string code(answer.data(), size - 1);
    co_return code == "0" ? "" : "exit code " + code;
}

}  // namespace

asio::awaitable<std::string> run_health_check(std::string line, Millis limit) {
    const auto cannot_start = [](int error) { return fmt::format("cannot start it: {}", std::strerror(error)); };
    asio::posix::stream_descriptor keeper(co_await asio::this_coro::executor);
    {
        std::array<int, 2> ends{};
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) < 0) co_return cannot_start(errno);
        const Descriptor keepers_end(ends[1]);
        keeper.assign(ends[0]);
        if (const int error = spawn_check_keeper(line, keepers_end.get())) co_return cannot_start(error);
    }
    const auto verdict = co_await recipes::within(limit, verdict_from(keeper));
    co_return verdict.value_or("no result within --check-timeout");
}

}  // namespace zabd::zabctl
