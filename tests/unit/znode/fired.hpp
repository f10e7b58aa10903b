// Fires watches, and says who is told.
#pragma once

#include "znode/watches.hpp"

#include <set>
#include <vector>

namespace zabd::znode {

/// Each connection once, in ascending order.
inline std::vector<ConnectionId> fired(Watches& watches, wire::EventType type, std::string_view path) {
    Watches::Fired fired{.once = {ConnectionId{99}}, .groups = {}};
    watches.fire(type, path, fired);
    std::set told(fired.once.begin(), fired.once.end());
    for (const auto group : fired.groups)
        watches.for_each_in(group, [&](ConnectionId connection) { told.insert(connection); });
    return {told.begin(), told.end()};
}

}  // namespace zabd::znode
