// The clients that may have something to do, in the order of their turns at the processor (turns.hpp).
//
// No stage calls an earlier one. When it has made more possible for a client, it wakes the client here.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/turns.hpp"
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
            turns_.add(client.id, client.turn.finish_, cost_of_next(client));
    }
    void wake(ConnectionId connection) {
        if (auto* client = connections_.find(connection)) wake(*client);
    }
    [[nodiscard]] bool has_turns() const { return !turns_.empty(); }

    /// Calls serve(Client&) for the next client, unless that has gone. It returns whether the client wants more.
    void give_turn(auto&& serve) {
        const auto turn = turns_.next();
        auto* client = connections_.find(turn.connection);
        if (!client) return;
        const auto before = core_.work.done();
        const bool more = serve(*client);
        core_.work.add(Work::kRequest);  // only now, so that each turn has work left for its first piece
        client->turn.scheduled_ = false;
        client->turn.finish_ = turns_.served(turn, core_.work.done() - before);
        if (more) wake(*client);
    }

private:
    [[nodiscard]] std::uint64_t cost_of_next(const Client& client) const;

    CoreContext core_;
    ConnectionTable& connections_;
    Turns turns_;
};

}  // namespace zabd::core
