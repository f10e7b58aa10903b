// Finds sessions that wait for each other's locks in a ring.
//
// Waits     count at locks, read-write locks, and semaphores with one holder. A session that waits where it holds does
//           not count there: these are two of its threads.
// Result    Rings that share no session. If there is any ring, at least one is found.
// Limits    The tree shows sessions, not threads. A session that holds in one thread and waits in another may still
//           release its lock.
// Effects   none. Cost: linear in the holders and waiters.
#pragma once

#include "admin/locks/lock_layouts.hpp"

#include <string>
#include <vector>

namespace zabd::admin {

/// The session of the next step holds `lock`; after the last step, that of the first.
struct WaitStep {
    SessionId session = SessionId::kNone;
    std::string lock;

    friend bool operator==(const WaitStep&, const WaitStep&) = default;
};
using WaitCycle = std::vector<WaitStep>;

[[nodiscard]] std::vector<WaitCycle> find_wait_cycles(const std::vector<LockView>& locks);

}  // namespace zabd::admin
