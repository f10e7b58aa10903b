// The wait of recipes that follow nodes for a long time.
#pragma once

#include "recipes/waiting.hpp"

namespace zabd::recipes {

/// As wait_until_stale(), but for three session timeouts at most. A server drops an event, and with it a one-shot
/// watch, if the node's ACL forbids reading at that moment.
inline boost::asio::awaitable<bool> wait_for_recheck(const client::Handle& client, client::Watch& watch) {
    return wait_until_stale(watch, deadline_in(3 * client.session_timeout()));
}

}  // namespace zabd::recipes
