// Answers one read, sync or setWatches from the state as it is now. The caller has decided that it is due.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/client_watches.hpp"
#include "core/clients/event_history.hpp"
#include "core/clients/replies.hpp"
#include "core/context.hpp"
#include "core/inspect/loads.hpp"
#include "core/request.hpp"

namespace zabd::core {

class Reader {
public:
    /// The references outlive this.
    Reader(const CoreContext& core, ClientWatches& watches, const EventHistory& event_history, Loads& loads,
           Replies& replies)
        : core_(core), watches_(watches), event_history_(event_history), loads_(loads), replies_(replies) {}

    /// The state is whole, and the client has been sent all its events. If other clients have made the answer outgrow
    /// the send buffers since its admission, this closes the connection.
    void answer(Client& client, const Request& request, Outputs& out);

private:
    void close_at(LimitHit hit, Client& client, Outputs& out);

    CoreContext core_;
    ClientWatches& watches_;
    const EventHistory& event_history_;
    Loads& loads_;
    Replies& replies_;
};

}  // namespace zabd::core
