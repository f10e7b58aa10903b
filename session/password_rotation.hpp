// Chooses when clients have to reconnect, so that they get new passwords before a server can refuse the old ones.
//
// An ensemble of zabd alone gives its sessions passwords made with a secret key. ZooKeeper servers know only the ones
// that they compute from the session's id. To them such a session has expired when its client arrives. A client adopts
// the password of each connect reply, so it has to reconnect to a zabd server once:
//   1. A ZooKeeper server asks to join. The leader lets it wait (zab::Options::zookeeper_delay) and tells the members.
//      All open sessions accept passwords in ZooKeeper's form from then on.
//   2. Each member waits an eighth of that delay, so that all members know of the join.
//   3. Until half of the time has passed, it disconnects the clients with keyed passwords, one after the other, if
//      possible when no request of theirs is in flight.
//   4. They reconnect. The ZooKeeper server serves nobody yet, so they arrive at zabd servers, with their sessions.
//
// Steps 2 to 4 also follow when an operator rotates the key. One rotation is under way at most: a new one replaces it.
// A rotation disconnects each client once at most, and only if it had a keyed password when the rotation began.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

namespace zabd::session {

class PasswordRotation {
public:
    /// Notes whether a ZooKeeper server is a member. Each change ends the rotation. True: the first one has just
    /// joined.
    [[nodiscard]] bool update_members(bool mixed);
    /// These connections have keyed passwords, and need new ones within `time`.
    void begin(const std::vector<ConnectionId>& connections, Instant now, Millis time);

    enum class Activity : std::uint8_t { kGone, kBusy, kIdle };
    /// The connections that the caller must close now. None unless this member is `available` for their reconnects.
    [[nodiscard]] std::vector<ConnectionId> take_due(Instant now, bool available,
                                                     const std::function<Activity(ConnectionId)>& activity_of);

private:
    bool mixed_ = false;
    Instant since_{};
    Millis time_{0};
    std::deque<ConnectionId> waiting_;
    std::size_t waiting_at_first_ = 0;
};

}  // namespace zabd::session
