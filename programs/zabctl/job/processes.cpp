#include "programs/zabctl/job/processes.hpp"

#include "base/system/descriptor.hpp"

#include <poll.h>

#include <csignal>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <set>

namespace zabd::zabctl {
namespace {

std::filesystem::path link_target(const std::filesystem::path& link) {
    std::error_code ignored;
    return std::filesystem::read_symlink(link, ignored);
}

/// Empty if /proc does not use our process ids.
std::string proc_entry(pid_t process, const char* name) {
    if (link_target("/proc/self") != std::to_string(::getpid())) return {};
    return "/proc/" + std::to_string(process) + "/" + name;
}

}  // namespace

std::vector<pid_t> children_of(pid_t process) {
    std::vector<pid_t> children;
    std::error_code error;
    for (std::filesystem::directory_iterator thread(proc_entry(process, "task"), error), end; thread != end;
         thread.increment(error)) {
        std::ifstream list(thread->path() / "children");
        for (pid_t child = 0; list >> child;) children.push_back(child);
    }
    return children;
}

std::string process_name(pid_t process) {
    std::string name;
    std::getline(std::ifstream(proc_entry(process, "comm")), name);
    return name;
}

bool is_shell(pid_t process) {
    const std::set<std::string> shells{"sh", "ash", "bash", "busybox", "dash", "ksh93", "mksh", "zsh"};
    const auto program = link_target(proc_entry(process, "exe")).filename().string();
    return shells.contains(program.substr(0, program.find(" (deleted)")));
}

bool ignores_sigint(pid_t process) {
    std::ifstream status(proc_entry(process, "status"));
    std::uint64_t ignored = 0;
    for (std::string word; status >> word;)
        if (word == "SigIgn:") status >> std::hex >> ignored;
    return (ignored >> (SIGINT - 1) & 1) != 0;
}

std::string input_of(pid_t process) { return link_target(proc_entry(process, "fd/0")); }

bool input_has_ended(pid_t process) {
    if (!input_of(process).starts_with("pipe:")) return false;
    const Descriptor input(::open(proc_entry(process, "fd/0").c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
    pollfd hangup{input.get(), 0, 0};
    return ::poll(&hangup, 1, 0) == 1;
}

}  // namespace zabd::zabctl
