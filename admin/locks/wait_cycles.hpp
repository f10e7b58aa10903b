// Detects possible deadlocks: cycles of sessions that wait for each other's locks.
//
// - Waits count at locks, read-write locks, and semaphores with one holder. A session that both holds and waits for one
//   lock is not a cycle, because these are two of its threads.
// - The result has cycles that share no session. If there is any cycle, at least one is found.
// - The tree shows sessions, not threads. A session that holds in one thread and waits in another may still release its
//   lock.
//
// Effects   none. Cost: linear in the holders and waiters.
#pragma once

#include "admin/locks/lock_layouts.hpp"

#include <string>
#include <vector>

namespace zabd::admin {

/// `session` waits for `lock`, which the session of the next step holds. The last step wraps around to the first.
struct WaitStep {
    SessionId session = SessionId::kNone;
    std::string lock;

    friend bool operator==(const WaitStep&, const WaitStep&) = default;
};
using WaitCycle = std::vector<WaitStep>;

[[nodiscard]] std::vector<WaitCycle> find_wait_cycles(const std::vector<LockView>& locks);

}  // namespace zabd::admin
