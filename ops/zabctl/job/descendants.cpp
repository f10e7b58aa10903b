#include "ops/zabctl/job/descendants.hpp"

#include "ops/zabctl/command_failure.hpp"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <charconv>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

namespace zabd::zabctl {

Descendants::Descendants() : shared_group_(::getpgrp()), sessions_{::getsid(0)} {
    std::error_code error;
    if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(::getpid()))
        throw Failure(kCannotRun, "cannot supervise the command: /proc does not show this process; mount it");
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    for (const auto& process : find()) earlier_.insert(process.id);
}

Descendants::~Descendants() { ::prctl(PR_SET_CHILD_SUBREAPER, 0); }

void Descendants::spare_daemons(pid_t command) {
    daemons_spared_ = true;
    sessions_.insert(command);  // a session has the id of its first process
}

void Descendants::send(int signal) {
    std::set<pid_t> targets;
    for (const auto& process : find()) {
        sessions_.insert(process.session);
        // A signal to a group also reaches what was forked since the search.
        const bool own_group = process.group != shared_group_ && process.group > 1;  // -1 means every process
        targets.insert(own_group ? -process.group : process.id);
    }
    for (const pid_t target : targets) ::kill(target, signal);
}

std::vector<Descendants::Process> Descendants::find() const {
    siginfo_t info{};
    const bool has_children = ::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0;
    if (!has_children) return {};
    std::map<pid_t, std::vector<Process>> children;
    for (const pid_t id : numbered_entries("/proc")) {
        std::string text;
        std::getline(std::ifstream("/proc/" + std::to_string(id) + "/stat"), text, '\0');
        std::istringstream fields(text.substr(text.rfind(')') + 1));  // after the name, which may have any character
        Process process{.id = id, .supervisor = text.contains(kSupervisorName)};
        char state = 0;
        if (fields >> state >> process.parent >> process.group >> process.session)
            children[process.parent].push_back(process);
    }
    auto found = children[::getpid()];
    std::erase_if(found, [&](const Process& child) {
        const bool daemon = !child.supervisor && !sessions_.contains(child.session);
        return earlier_.contains(child.id) || (daemon && daemons_spared_);
    });
    for (std::size_t i = 0; i < found.size(); ++i) {
        const auto& next = children[found[i].id];
        found.insert(found.end(), next.begin(), next.end());
    }
    return found;
}

std::vector<int> numbered_entries(const char* directory) {
    std::vector<int> numbers;
    for (const auto& entry : std::filesystem::directory_iterator(directory)) {
        const auto name = entry.path().filename().string();
        int number = 0;
        if (std::from_chars(name.data(), name.data() + name.size(), number).ec == std::errc())
            numbers.push_back(number);
    }
    return numbers;
}

}  // namespace zabd::zabctl
