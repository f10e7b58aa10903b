// Finds and signals the descendants that this process starts from now on.
//
// - This process adopts orphans (PR_SET_CHILD_SUBREAPER). So they stay its descendants, and no init has to reap them.
// - The command and its process groups need no /proc. All other descendants are found there.
// - A daemon is an orphan in another session (setsid) that was not there at terminate(). The supervisor of a nested
//   zabctl never counts as one.
// - A wrapper is a program, other than a shell, that makes a process group for itself or its child: timeout, tini,
//   sudo, zabctl. It passes SIGTERM on. So we signal its child, and those below it, only if that child outlives it.
#pragma once

#include "programs/zabctl/job/stop_schedule.hpp"

#include <sys/types.h>

#include <map>
#include <set>
#include <string>
#include <vector>

namespace zabd::zabctl {

inline constexpr const char* kSupervisorName = "job-supervisor";

class Descendants {
public:
    Descendants();
    ~Descendants();
    Descendants(const Descendants&) = delete;
    Descendants& operator=(const Descendants&) = delete;

    /// `group`: the process group that was made for the job, or 0.
    void set_command(pid_t command, pid_t group);
    /// From now on daemons do not count. A session that the command has begun still does.
    void spare_daemons();

    /// Zombies count, because a process that ends during the search may have started one that the search misses.
    [[nodiscard]] bool empty() const { return find().empty(); }
    /// "gzip, sort"; empty if there is no descendant.
    [[nodiscard]] std::string names() const;
    /// An orphan works off the end of a pipe, as a process substitution does after its script.
    [[nodiscard]] bool draining() const;

    /// Sends SIGTERM to those that it has not `reached` already, and SIGCONT to all.
    void terminate(Reached reached);
    /// Call it now and then after terminate(), for the children that wrappers have left.
    void terminate_orphans() {
        if (!unwarned_.empty()) send_sigterm(find());
    }
    void kill() const { send_to_all(find(), SIGKILL); }

private:
    struct Process {
        pid_t id = 0;  // or the negated id of a group whose members are unknown
        pid_t group = 0;
        pid_t session = 0;
        pid_t wrapped = 0;  // the uppermost child of a wrapper among itself and its ancestors; 0: none
    };

    [[nodiscard]] std::vector<Process> find() const;
    [[nodiscard]] std::vector<Process> children() const;
    void send_sigterm(const std::vector<Process>& processes);
    void send_to_all(const std::vector<Process>& processes, int signal) const;

    pid_t shared_group_;  // also has processes that are no descendants
    std::string shared_input_;
    pid_t command_ = 0;
    pid_t job_group_ = 0;
    bool daemons_spared_ = false;
    std::set<pid_t> sessions_;
    std::vector<pid_t> earlier_;       // children, such as the logger of `zabctl > >(logger)`
    std::map<pid_t, pid_t> unwarned_;  // those that terminate() has left to a wrapper, each with its `wrapped`
};

}  // namespace zabd::zabctl
