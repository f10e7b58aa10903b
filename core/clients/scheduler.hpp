// The clients that may have something to do, in the order of their turns on the CPU (FairQueue).
//
// No stage calls an earlier one. When it has unblocked a client, it wakes the client here.
// CPU time that a client has used beyond its estimated work is its debt, which adds to the cost of its next turn.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/context.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <queue>
#include <utility>
#include <vector>

namespace zabd::core {

/// The order in which clients are served that wait for the CPU or for credit: weighted fair queuing with equal
/// weights (Demers, Keshav, Shenker, SIGCOMM 1989).
///
/// Rules     imagine that all clients in the queue were served at once, each with an equal share. The one that would
///           finish its next piece of work first goes first. So a small request passes any number of large ones, and
///           over time all clients that want much get the same amount of work.
/// Time      is virtual: the work that each client in the queue would have got so far.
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
        ZABD_ASSERT(!queue_.empty());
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

class Scheduler {
public:
    /// `connections` outlives this.
    Scheduler(const CoreContext& core, ConnectionTable& connections) : core_(core), connections_(connections) {}

    /// No effect if the client waits for its turn already.
    void wake(Client& client) {
        if (!std::exchange(client.turn.scheduled_, true))
            turns_.add(client.id, client.turn.finish_, client.turn.debt_ + cost_of_next(client));
    }
    void wake(ConnectionId connection) {
        if (auto* client = connections_.find(connection)) wake(*client);
    }
    [[nodiscard]] bool has_turns() const { return !turns_.empty(); }

    /// end_turn() follows, unless the client has gone.
    [[nodiscard]] FairQueue::Turn next_turn() { return turns_.next(); }
    /// `cost` includes what take_debt() has returned when the turn began.
    void end_turn(Client& client, const FairQueue::Turn& turn, std::uint64_t cost) {
        ZABD_ASSERT(turn.connection == client.id);
        client.turn.scheduled_ = false;
        client.turn.finish_ = turns_.served(turn, cost);
    }

    /// After each time slice that has served the client, with the result of Work::end_time_slice().
    static void charge(Client& client, std::uint64_t overrun);
    [[nodiscard]] static std::uint64_t take_debt(Client& client) { return std::exchange(client.turn.debt_, 0); }
    /// The client may be served outside a turn.
    [[nodiscard]] bool may_bypass(const Client& client) const { return client.turn.debt_ == 0 || !has_turns(); }

private:
    [[nodiscard]] std::uint64_t cost_of_next(const Client& client) const;

    CoreContext core_;
    ConnectionTable& connections_;
    FairQueue turns_;
};

}  // namespace zabd::core
