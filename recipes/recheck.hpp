// The wait of recipes that follow nodes for a long time.
#pragma once

#include "recipes/waiting.hpp"

namespace zabd::recipes {

/// How long they trust a silent watch. A server drops an event, and with it a one-shot watch, if the node's ACL forbids
/// reading at that moment.
inline Deadline next_recheck(const client::Handle& client) { return deadline_in(3 * client.session_timeout()); }

/// As wait_until_stale(), until next_recheck().
inline boost::asio::awaitable<bool> wait_for_recheck(const client::Handle& client, client::Watch& watch) {
    return wait_until_stale(watch, next_recheck(client));
}

}  // namespace zabd::recipes
