// Ends connections, and frees what the other parts keep for them.
//
// Once      A connection is released exactly once: when this server closes it, or else when it has gone. From then on
//           it has no requests, events or tenant, and its frames are ignored.
// Session   The end of a connection does not end its session, and its writes in flight commit all the same.
// Validity  close() leaves the Client in the table, so callers may go on using it. Only gone() removes it.
#pragma once

#include "base/ids.hpp"
#include "core/audit.hpp"
#include "core/clients/backlog.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/client_watches.hpp"
#include "core/clients/connection_table.hpp"
#include "core/clients/event_queues.hpp"
#include "core/clients/pacing.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/outputs.hpp"

namespace zabd::core {

class Disconnector {
public:
    /// They outlive this.
    struct Parts {
        ConnectionTable& connections;
        Audit& audit;
        Backlog& backlog;
        Tenants& tenants;
        ClientWatches& watches;
        EventQueues& events;
        Pacing& pacing;
    };
    Disconnector(const CoreContext& core, const Parts& parts) : core_(core), parts_(parts) {}

    /// Asks the shell to close the connection. No effect if it was asked already.
    void close(Client& client, Outputs& out);
    /// Closes the session's owner, if there is one. Afterwards the session has none.
    void disconnect(SessionId session, Outputs& out);
    /// If watches or waiting events take too much memory, closes the client that is most to blame.
    void close_for_memory(Outputs& out);
    /// The shell says that the connection has ended.
    void gone(Client& client, Outputs& out);

private:
    void release(Client& client, Outputs& out);

    CoreContext core_;
    Parts parts_;
};

}  // namespace zabd::core
