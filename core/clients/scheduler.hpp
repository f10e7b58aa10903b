// The clients that may have something to do, in the order of their turns at the processor (fair_queue.hpp).
//
// No stage calls an earlier one. When it has made more possible for a client, it wakes the client here.
// Time that a client has taken beyond the count of its work is its debt, which adds to the cost of its next turn.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/fair_queue.hpp"
#include "core/context.hpp"

#include <cstdint>
#include <utility>

namespace zabd::core {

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
        client.turn.scheduled_ = false;
        client.turn.finish_ = turns_.served(turn, cost);
    }

    /// After each lap that has served the client, with the result of Work::end_lap().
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
