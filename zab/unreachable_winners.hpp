// The servers that were elected, but to whose quorum port this server could not connect.
//
// Why       Only a leader needs that port, so such a member looks healthy as a follower. It must not be given the
//           leadership, and the operator should know.
// Rules     A server is forgotten when we reach it, after kMemory, and when its election link changes: then it was down
//           or partitioned, or the operator has restarted it.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"

#include <map>

namespace zabd::zab {

class UnreachableWinners {
public:
    static constexpr Millis kMemory{600'000};

    void add(Instant now, ServerId server) { since_[server] = now; }
    void forget(ServerId server) { since_.erase(server); }
    void tick(Instant now) {
        std::erase_if(since_, [&](const auto& entry) { return now - entry.second > kMemory; });
    }
    [[nodiscard]] bool contains(ServerId server) const { return since_.contains(server); }

private:
    std::map<ServerId, Instant> since_;
};

}  // namespace zabd::zab
