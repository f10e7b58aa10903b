// The options of sessions. They do not change while a server runs.
#pragma once

#include "base/time.hpp"

#include <algorithm>

namespace zabd::session {

struct Options {
    Millis timeout_min{4000};
    Millis timeout_max{40'000};
    /// While a ZooKeeper server is a member, sessions get the passwords that ZooKeeper computes.
    bool zookeeper_passwords = true;
    Millis rotation_max{8000};  // the longest time for giving all clients new passwords
    /// False: sessions that began on this server cannot create ephemerals, like ZooKeeper's local sessions without
    /// upgrades.
    bool may_create_ephemerals = true;

    /// The timeout that a client gets.
    [[nodiscard]] Millis negotiate(Millis requested) const {
        return std::min(std::max(requested, timeout_min), timeout_max);
    }
};

}  // namespace zabd::session
