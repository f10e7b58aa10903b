#include "server/hot_restart/processes.hpp"

#include "base/properties.hpp"
#include "base/system/spawn_program.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "config/script_trust.hpp"
#include "storage/data_dir.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>
#include <vector>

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
std::vector<std::string> environment_of_successor() {
    std::vector<std::string> variables;
    for (auto* variable = environ; *variable != nullptr; ++variable)
        if (!std::string_view(*variable).starts_with("WATCHDOG_PID=")) variables.emplace_back(*variable);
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
    SpawnOptions options{.arguments = arguments, .environment = environment_of_successor()};
    // This thread waits for the child until its exec, and closing a file can hang. So the exec closes them.
    if (::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) != 0)  // before Linux 5.11
        options.close_from = STDERR_FILENO + 1;
    const auto process = spawn_program(std::move(options));
    if (process) return *process;
    return failure(ErrorKind::kIo, fmt::format("cannot run {}: {}", arguments.front(), std::strerror(process.error())));
}

Result<void> prepare_successor(const std::filesystem::path& data_dir) {
    return ::geteuid() == 0 ? become_user_of(storage::lock_holder(data_dir).value_or(0)) : Result<void>();
}

namespace {

namespace fs = std::filesystem;

/// Switches to the owner of `open`, but only if that user has an account and no third user can change any of `paths`.
bool become_owner_of(const fs::path& open, const std::vector<fs::path>& paths) {
    struct stat found{};
    if (::lstat(open.c_str(), &found) != 0 || !config::first_writable_by_others(paths, found.st_uid).empty())
        return false;
    const auto* user = ::getpwuid(found.st_uid);
    return user != nullptr && ::setgid(user->pw_gid) == 0 && ::initgroups(user->pw_name, user->pw_gid) == 0 &&
           ::setuid(found.st_uid) == 0;
}

}  // namespace

fs::path data_dir_in(const fs::path& file) {
    const auto text = read_text(file, LoneCr::kKept).value_or("");
    fs::path last;
    for (const auto& property : parse_properties(text, file).value_or(std::vector<Property>()))
        if (property.key == "dataDir") last = property.value;
    return last;
}

Result<void> become_script_user(const fs::path& file, const config::Overrides& overrides, config::Scripts scripts,
                                bool serves) {
    auto paths = config::scripts_beside(file);
    const bool asked_for = config::scripts_are_asked_for(file, scripts);
    const auto is_there = [](const fs::path& path) { return ::access(path.c_str(), F_OK) == 0; };
    if (::geteuid() != 0 || (!asked_for && std::ranges::none_of(paths, is_there))) return {};
    const auto data_dir = overrides.data_dir ? fs::path(*overrides.data_dir) : data_dir_in(file);
    const auto server = storage::lock_holder(data_dir).value_or(0);
    ZABD_TRY(become_user_of(server));
    // The server's user can write any process id into the lock, also one of another user.
    if (struct stat lock{}; ::geteuid() != 0 && (::lstat(storage::Layout(data_dir).lock().c_str(), &lock) != 0 ||
                                                 (lock.st_uid != 0 && lock.st_uid != ::geteuid())))
        return failure(ErrorKind::kBadConfig,
                       printable(data_dir.string()) +
                           ": its lock names a process of another user than its owner. Run zabd as the server's user");
    if (::geteuid() != 0 || !asked_for || (server > 1 && server == ::getppid())) return {};
    paths.push_back(file);
    if (serves) paths.push_back(data_dir);
    const auto open = config::first_writable_by_others(paths, 0);
    if (open.empty() || (!serves && become_owner_of(open, paths))) return {};
    return failure(ErrorKind::kBadConfig,
                   printable(open.string()) +
                       ": another user than root can change it, so zabd runs no script as root. Run zabd as the "
                       "server's user" +
                       (serves ? ", or send SIGUSR2 to the server" : ""));
}

}  // namespace zabd::server::hot_restart
