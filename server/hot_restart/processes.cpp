#include "server/hot_restart/processes.hpp"

#include "base/arguments.hpp"
#include "storage/data_dir_check.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <spawn.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>

namespace zabd::server::hot_restart {
namespace {

/// First processes of containers that end when their child does.
constexpr std::string_view kInitWrappers[] = {"catatonit",   "docker-init", "dumb-init",
                                              "podman-init", "tini",        "tini-static"};

/// The values in a line of /proc/PROCESS/status, such as "Uid:". None: there is no such process, or it is hidden.
template <class Value>
std::vector<Value> status_line(pid_t process, std::string_view name) {
    std::ifstream file(fmt::format("/proc/{}/status", process));
    for (std::string line; std::getline(file, line);) {
        if (!line.starts_with(name)) continue;
        std::istringstream values(line.substr(name.size()));
        return {std::istream_iterator<Value>(values), {}};
    }
    return {};
}

/// This process's environment, but for what the service manager meant for this process alone.
std::vector<char*> environment_of_successor() {
    std::vector<char*> variables;
    for (auto* variable = environ; *variable != nullptr; ++variable)
        if (!std::string_view(*variable).starts_with("WATCHDOG_PID=")) variables.push_back(*variable);
    variables.push_back(nullptr);
    return variables;
}

}  // namespace

Result<void> become_user_of(pid_t process) {
    const auto users = status_line<uid_t>(process, "Uid:");
    const auto groups = status_line<gid_t>(process, "Gid:");
    const auto further = status_line<gid_t>(process, "Groups:");
    if (users.empty() || groups.empty() || users.front() == 0) return {};
    if (::setgroups(further.size(), further.data()) == 0 && ::setgid(groups.front()) == 0 &&
        ::setuid(users.front()) == 0)
        return {};
    return failure(ErrorKind::kIo, fmt::format("cannot become uid={}, as which the server runs: {}", users.front(),
                                               std::strerror(errno)));
}

std::string why_unsupported(pid_t process) {
    const auto first = status_line<std::string>(1, "Name:");
    const bool wrapped = status_line<pid_t>(process, "PPid:") == std::vector<pid_t>{1} && first.size() == 1 &&
                         std::ranges::find(kInitWrappers, first.front()) != std::end(kInitWrappers);
    return process == 1 || wrapped ? "its container ends with it. Restart the container instead" : "";
}

Result<pid_t> spawn_successor(std::vector<std::string> arguments) {
    if (std::ranges::find(arguments, "--take-over") == arguments.end())
        arguments.emplace(arguments.begin() + 1, "--take-over");
    const auto pointers = argument_pointers(arguments);

    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    pid_t process = 0;
    const int error = ::posix_spawnp(&process, pointers.front(), &actions, nullptr, pointers.data(),
                                     environment_of_successor().data());
    ::posix_spawn_file_actions_destroy(&actions);
    if (error == 0) return process;
    return failure(ErrorKind::kIo, fmt::format("cannot run {}: {}", arguments.front(), std::strerror(error)));
}

Result<void> prepare_successor(const std::filesystem::path& data_dir) {
    ::closefrom(STDERR_FILENO + 1);
    return ::geteuid() == 0 ? become_user_of(storage::lock_holder(data_dir).value_or(0)) : Result<void>();
}

}  // namespace zabd::server::hot_restart
