// Leadership: the candidate that has waited longest leads until it resigns or loses its grant.
//
//     LeaderLatch latch(client, "/service/leader", {.identifier = "node-7"});
//     auto leadership = co_await latch.lead();
//     while (leadership.held()) { ... }               // or race the work against leadership.changed(GrantState::kHeld)
//     co_await leadership.release();
//
// Format    <path>/_c_<uuid>-latch-N with the identifier as data: Curator's LeaderLatch. Its twin is for
//           kazoo's Election. contenders.hpp has the other flavors, and lock_queue.hpp the guarantees.
//
// - The leader is the client whose Grant is held. Ask Grant::state(): there is no other flag that could be out of date.
//   Two clients have a grant in state `held` at the same time only if the clock or the process of one of them stands
//   still; the fencing token protects against that.
// - Leadership that was lost does not come back by itself: call lead() again.
#pragma once

#include "recipes/lock.hpp"

namespace zabd::recipes {

class LeaderLatch {
public:
    LeaderLatch(const client::Handle& client, std::string path, LockOptions options = {})
        : lock_(client, std::move(path), std::move(options), Purpose::kLatch) {}

    /// Becomes a candidate and waits for leadership. Cancelling the call ends the candidacy.
    boost::asio::awaitable<Grant> lead() { return lock_.acquire(); }
    /// As lead(), but ends the candidacy and returns nullopt if it is not leader within `limit`.
    boost::asio::awaitable<std::optional<Grant>> lead_within(client::Millis limit) {
        return lock_.acquire_within(limit);
    }

    /// All candidates, the leader first.
    boost::asio::awaitable<std::vector<Participant>> participants() { return lock_.contenders(); }

private:
    Lock lock_;
};

}  // namespace zabd::recipes
