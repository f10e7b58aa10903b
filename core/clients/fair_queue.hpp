// The order in which clients are served that wait for the processor or for credit: weighted fair queuing with equal
// weights (Demers, Keshav, Shenker, SIGCOMM 1989).
//
// Rule      imagine that all clients in the queue were served at once, each with an equal share. The one that would
//           finish its next piece of work first goes first. So a small request passes any number of large ones, and
//           over time all clients that want much get the same amount of work.
// Time      is virtual: the work that each client in the queue would have got so far.
#pragma once

#include "base/ids.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <queue>
#include <utility>
#include <vector>

namespace zabd::core {

class FairQueue {
public:
    /// `finish`: what served() last returned for this client, or 0. `cost`: of its next piece of work, by estimate.
    void add(ConnectionId connection, std::uint64_t finish, std::uint64_t cost) {
        const auto start = std::max(now_, finish);
        queue_.push({start + cost, connection, start});
    }
    [[nodiscard]] bool empty() const { return queue_.empty(); }

    [[nodiscard]] std::size_t size() const { return queue_.size(); }

    struct Turn {
        std::uint64_t finish;  // by estimate
        ConnectionId connection;
        std::uint64_t start;

        friend auto operator<=>(const Turn&, const Turn&) = default;
    };
    [[nodiscard]] Turn next() {
        const auto turn = queue_.top();
        queue_.pop();
        return turn;
    }
    /// The turn has taken so much work. Returns when its client would have finished that.
    [[nodiscard]] std::uint64_t served(const Turn& turn, std::uint64_t cost) {
        now_ = queue_.empty() ? std::max(now_, turn.start + cost) : now_ + cost / (queue_.size() + 1);
        return turn.start + cost;
    }

private:
    std::priority_queue<Turn, std::vector<Turn>, std::greater<>> queue_;
    std::uint64_t now_ = 0;
};

}  // namespace zabd::core
