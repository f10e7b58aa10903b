#include "programs/zabctl/job/descendants.hpp"

#include "programs/zabctl/job/job_signals.hpp"
#include "programs/zabctl/job/processes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

namespace zabd::zabctl {
namespace {

/// While it holds, the id cannot belong to a stranger.
bool has_child(idtype_t kind, pid_t id) {
    siginfo_t info{};
    return id != 0 && ::waitid(kind, static_cast<id_t>(id), &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

}  // namespace

Descendants::Descendants()
    : shared_group_(::getpgrp()),
      shared_input_(input_of(::getpid())),
      sessions_{::getsid(0)},
      earlier_(children_of(::getpid())) {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
}

Descendants::~Descendants() { ::prctl(PR_SET_CHILD_SUBREAPER, 0); }

void Descendants::set_command(pid_t command, pid_t group) {
    command_ = command;
    job_group_ = group;
}

void Descendants::spare_daemons() {
    daemons_spared_ = true;
    sessions_.insert(command_);  // a session has the id of its first process
}

std::string Descendants::names() const {
    std::set<std::string> names;
    for (const auto& process : find()) {
        const auto name = process_name(process.id);
        names.insert(name.empty() ? fmt::format("process group {}", process.group) : name);
    }
    return fmt::to_string(fmt::join(names, ", "));
}

bool Descendants::draining() const {
    return std::ranges::any_of(children(), [&](const Process& child) {
        const bool in_background = ignores_sigint(child.id) && !inherited_ignoring(SIGINT);
        return !in_background && input_of(child.id) != shared_input_ && input_has_ended(child.id);
    });
}

void Descendants::terminate(Reached reached) {
    const auto processes = find();
    for (const auto& process : processes) {
        sessions_.insert(process.session);
        if (reached == Reached::kAll || (reached == Reached::kSharedGroup && process.group == shared_group_)) continue;
        unwarned_[process.id] = process.wrapped;
    }
    send_sigterm(processes);
    send_to_all(processes, SIGCONT);  // a stopped process runs no handler
}

/// A signal to a group also reaches its hidden members, and what was forked since the search.
void Descendants::send_sigterm(const std::vector<Process>& processes) {
    std::set<pid_t> unwrapped{0};
    for (const auto& process : processes)
        if (process.wrapped == 0) unwrapped.insert(process.id);
    const auto is_due = [&](const Process& process) {
        return process.wrapped == 0 && unwarned_.contains(process.id) && unwrapped.contains(unwarned_.at(process.id));
    };
    std::set<pid_t> mixed{shared_group_};  // groups with members that must not get it
    for (const auto& process : processes)
        if (!is_due(process)) mixed.insert(process.group);
    std::set<pid_t> targets;
    for (const auto& process : processes)
        if (is_due(process) && unwarned_.erase(process.id) != 0)
            targets.insert(mixed.contains(process.group) || process.group <= 1 ? process.id : -process.group);
    for (const pid_t target : targets) ::kill(target, SIGTERM);
}

void Descendants::send_to_all(const std::vector<Process>& processes, int signal) const {
    std::set<pid_t> targets;
    for (const auto& process : processes)  // -1 would mean every process
        targets.insert(process.group == shared_group_ || process.group <= 1 ? process.id : -process.group);
    for (const pid_t target : targets) ::kill(target, signal);
}

std::vector<Descendants::Process> Descendants::children() const {
    auto ids = children_of(::getpid());
    if (ids.empty() && has_child(P_PID, command_)) ids.push_back(command_);
    std::vector<Process> found;
    for (const pid_t id : ids) {
        const Process child{id, ::getpgid(id), ::getsid(id)};
        const bool spared =
            daemons_spared_ && !sessions_.contains(child.session) && process_name(id) != kSupervisorName;
        if (!spared && std::ranges::count(earlier_, id) == 0) found.push_back(child);
    }
    for (const pid_t group : {job_group_, command_})
        if (std::ranges::count(found, group, &Process::group) == 0 && has_child(P_PGID, group))
            found.push_back({-group, group});
    return found;
}

std::vector<Descendants::Process> Descendants::find() const {
    auto found = children();
    for (std::size_t i = 0; i < found.size(); ++i) {
        const auto parent = found[i];
        for (const pid_t id : children_of(parent.id)) {
            Process child{id, ::getpgid(id), ::getsid(id)};
            const bool made_group = parent.group == parent.id || child.group == child.id;
            child.wrapped = parent.wrapped == 0 && made_group && !is_shell(parent.id) ? id : parent.wrapped;
            found.push_back(child);
        }
    }
    return found;
}

}  // namespace zabd::zabctl
