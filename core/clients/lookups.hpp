// Serves clients that read without a session, as callers of the HTTP API do.
//
// Rules     - A lookup is a client with one request. It waits for its turn and for its tenants' rate limits. It needs
//             no leader, so the tree can be inspected without a quorum.
//           - For limits and load metrics, a lookup counts as the request that a ZooKeeper client would send, with the
//             bytes of its own answer: getData for a node, and getChildren2 of the root for a slice of a subtree.
// Bounds    A caller holds an HTTP connection while it waits. If kDelayedMax are throttled, further lookups that would
//           have to wait are refused with kThrottledOp, and are not charged. See Lookup::continues.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/inspect/loads.hpp"

#include <cstddef>
#include <set>

namespace zabd::core {

class Lookups {
public:
    static constexpr std::size_t kDelayedMax = 16;

    /// The references outlive this.
    Lookups(const CoreContext& core, Tenants& tenants, Loads& loads, Replies& replies)
        : core_(core), tenants_(tenants), loads_(loads), replies_(replies) {}

    /// The client may wait, however many others do.
    void reserve_place(const Client& client) { delayed_.insert(client.id); }
    /// In the client's turn. Answers and closes it, or else Tenants will wake it again.
    void serve(Client& client, Outputs& out);

private:
    void finish(Client& client, TreeAnswer answer, Outputs& out);

    CoreContext core_;
    Tenants& tenants_;
    Loads& loads_;
    Replies& replies_;
    std::set<ConnectionId> delayed_;
};

}  // namespace zabd::core
