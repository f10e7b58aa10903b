// The open sessions. Replicated: the state follows from the history of transactions.
//
// Use       The Tracker changes the table when a createSession or closeSession transaction is applied, and by recovery.
// Order     iteration is by ascending id, so the same history gives the same output.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <boost/unordered/unordered_flat_set.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>

namespace zabd::session {

class Table {
public:
    /// The session must not be open. `timeout` is the one in createSession: what every later leader gives the session.
    /// So no connection is granted more.
    void open(SessionId session, Millis timeout, bool zookeeper_password = false);
    /// All open sessions accept the password that ZooKeeper computes from their ids.
    void accept_zookeeper_passwords();
    /// Recovery: ids of this server up to `session` have been used, even if none of them is open.
    void restore_highest(SessionId session);
    /// Has no effect if the session is not open.
    void close(SessionId session);

    /// The session accepts the password that ZooKeeper computes from its id.
    [[nodiscard]] bool has_zookeeper_password(SessionId session) const { return zookeeper_.contains(session); }
    /// How many open sessions do not.
    [[nodiscard]] std::size_t without_zookeeper_password() const { return timeouts_.size() - zookeeper_.size(); }
    [[nodiscard]] bool is_open(SessionId session) const { return open_.contains(session); }
    [[nodiscard]] const std::map<SessionId, Millis>& all() const { return timeouts_; }
    [[nodiscard]] std::size_t size() const { return timeouts_.size(); }
    /// Highest session id that `server` ever gave, closed sessions included; kNone: none. New ids must be above it.
    [[nodiscard]] SessionId highest_of(ServerId server) const;
    /// The same for each session_byte().
    [[nodiscard]] const std::map<std::uint8_t, SessionId>& highest() const { return highest_; }

private:
    std::map<SessionId, Millis> timeouts_;
    boost::unordered_flat_set<SessionId> open_;  // the keys of timeouts_: each request looks here
    std::set<SessionId> zookeeper_;
    std::map<std::uint8_t, SessionId> highest_;
};

}  // namespace zabd::session
