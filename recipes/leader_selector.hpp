// Leadership in turns: a client leads as long as its callback runs, and then joins the queue again.
//
//     asio::awaitable<void> lead(const Grant& leadership) {
//         while (leadership.held()) co_await do_some();
//     }
//     ...
//     LeaderSelector selector(client, "/jobs/leader", {.on_started = lead, .on_stopped = stopped});
//     co_await selector.run();                        // until cancelled
//
// Format    That of lock.hpp, which Curator's LeaderSelector and kazoo's Election respect.
// Errors    An exception of the callback ends run(), after on_stopped was called. Retryable errors
//           (an expired session, a lost connection, no quorum, an overloaded server) do not: run() retries with
//           backoff, in a new session if needed. A callback that throws kFenced has only lost its turn.
// Use       To stop, cancel run(). It cancels the callback, waits for its end, and calls on_stopped.
//
// - on_started is called when the turn begins, and may run as long as it likes. When the grant is no longer held (by
//   default as soon as it is uncertain), the callback is cancelled, as Asio cancels coroutines, and run() waits for its
//   end. Then on_stopped is called, then the node is deleted, and then the client queues for a new turn. So callbacks
//   never overlap.
// - A callback that ignores the cancellation continues without a grant; only the fencing token can stop its writes. A
//   process that was stopped for long may also do one more step before the callback is cancelled. So check held()
//   before each action that two clients must not do at the same time.
#pragma once

#include "recipes/lock.hpp"

#include <functional>

namespace zabd::recipes {

struct LeaderCallbacks {
    std::function<boost::asio::awaitable<void>(const Grant&)> on_started;
    /// Called after each turn. May be empty.
    std::function<void()> on_stopped;
    /// True: a turn ends as soon as the grant is uncertain. False: it ends only when the grant is lost.
    bool stop_when_uncertain = true;
};

class LeaderSelector {
public:
    LeaderSelector(const client::Handle& client, std::string path, LeaderCallbacks callbacks, LockOptions options = {});

    /// Takes one turn after another, until it is cancelled (operation_aborted) or the client is closed (kClosed).
    boost::asio::awaitable<void> run();
    /// Takes one turn, and returns at its end.
    boost::asio::awaitable<void> run_once();

    boost::asio::awaitable<std::vector<Participant>> participants() { return lock_.contenders(); }

private:
    boost::asio::awaitable<void> until_stopped(const Grant& grant) const;

    client::Handle client_;
    Lock lock_;
    LeaderCallbacks callbacks_;
};

}  // namespace zabd::recipes
