// The operations that change nothing, answered from the tree of this server.
//
// Effects   none, except that some register or remove watches.
// Source    body and error are those of ZooKeeper, and so is the order of the checks.
// Bounds    the watches (client_watches.hpp). A reply that may be large is sized before it is built.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/lock_queues.hpp"
#include "core/clients/read_context.hpp"
#include "core/clients/replies.hpp"
#include "core/context.hpp"
#include "core/feeds/subtree_requests.hpp"
#include "core/inspect/loads.hpp"
#include "core/inspect/tenant_queries.hpp"
#include "core/request.hpp"
#include "core/work.hpp"
#include "wire/error_codes.hpp"
#include "wire/jute.hpp"
#include "wire/opcodes.hpp"
#include "wire/requests.hpp"
#include "znode/acl_rules.hpp"
#include "znode/apply.hpp"
#include "znode/event_replay_buffer.hpp"

#include <cstddef>
#include <string_view>

namespace zabd::core {

/// A read, sync or setWatches: this server answers it from its own state, in the session's order.
[[nodiscard]] bool is_answered_here(wire::OpCode op);
/// In bytes.
struct ReadSize {
    std::size_t answer = 0;    // at most, except for the events that a setWatches has missed
    std::size_t examined = 0;  // the request, and the ACLs and identities that it compares

    [[nodiscard]] std::size_t total() const { return answer + examined; }
};
/// If the request were answered now. Costs a look-up for each of its operations.
[[nodiscard]] ReadSize size_of(const Request& request, const CoreContext& core, const Client& client);

/// Appends the reply's body to `out`.
ReadOutcome read(wire::OpCode op, std::string_view body, const ReadContext& context, wire::Encoder& out);

/// Answers one read, sync or setWatches from the state as it is now. The caller has decided that it is due.
class Reader {
public:
    /// The references outlive this.
    Reader(const CoreContext& core, ClientWatches& watches, LockQueues& lock_queues, SubtreeRequests& subtrees,
           const znode::EventReplayBuffer& replay_buffer, Loads& loads, const TenantQueries& tenant_queries,
           Replies& replies)
        : core_(core),
          watches_(watches),
          lock_queues_(lock_queues),
          subtrees_(subtrees),
          replay_buffer_(replay_buffer),
          loads_(loads),
          tenant_queries_(tenant_queries),
          replies_(replies) {}

    /// The state is consistent, and the client has been sent all its events. If other clients have made the answer
    /// outgrow the send buffers since its admission, this closes the connection.
    void answer(Client& client, const Request& request, std::size_t reserved_bytes, Outputs& out);

private:
    void close_at(LimitHit hit, Client& client, Outputs& out);

    CoreContext core_;
    ClientWatches& watches_;
    LockQueues& lock_queues_;
    SubtreeRequests& subtrees_;
    const znode::EventReplayBuffer& replay_buffer_;
    Loads& loads_;
    const TenantQueries& tenant_queries_;
    Replies& replies_;
};

}  // namespace zabd::core
