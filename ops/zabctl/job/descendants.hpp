// Tracks, through /proc, all descendants that this process starts from now on.
//
// - This process adopts orphans (PR_SET_CHILD_SUBREAPER). So they stay its descendants, and no init has to reap them.
// - A daemon is an orphan in another session (setsid) that this object has not signalled. The supervisor of a nested
//   zabctl never counts as one.
#pragma once

#include <sys/types.h>

#include <set>
#include <vector>

namespace zabd::zabctl {

inline constexpr const char* kSupervisorName = "job-supervisor";

class Descendants {
public:
    /// Throws Failure (kCannotRun) without /proc.
    Descendants();
    ~Descendants();
    Descendants(const Descendants&) = delete;
    Descendants& operator=(const Descendants&) = delete;

    /// From now on daemons do not count. A session that `command` has begun still does.
    void spare_daemons(pid_t command);
    /// Zombies count, because a process that ends during the search may have started one that the search misses.
    [[nodiscard]] bool empty() const { return find().empty(); }
    void send(int signal);

private:
    struct Process {
        pid_t id = 0;
        pid_t parent = 0;
        pid_t group = 0;
        pid_t session = 0;
        bool supervisor = false;
    };

    [[nodiscard]] std::vector<Process> find() const;

    pid_t shared_group_;  // also has processes that are no descendants
    bool daemons_spared_ = false;
    std::set<pid_t> sessions_;
    std::set<pid_t> earlier_;  // such as the logger of `zabctl > >(logger)`
};

/// The entries of a directory of /proc that are numbers: processes or descriptors.
[[nodiscard]] std::vector<int> numbered_entries(const char* directory);

}  // namespace zabd::zabctl
