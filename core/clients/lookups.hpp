// Serves clients that read without a session, as callers of the HTTP API do.
//
// Rules     - A lookup is a client with one request. It waits for its turn and for its tenants' rate limits. It needs
//             no leader, so the tree can be inspected without a quorum.
//           - For limits and load metrics, a lookup counts as the request that a ZooKeeper client would send, with the
//             bytes of its own answer: getData for a node, and getChildren2 of the root for a slice of a subtree.
//           - One that follows a subtree may wait for a change. It passes the limits before, and pays for its bytes after.
// Bounds    A caller holds an HTTP connection while it waits. If kDelayedMax are throttled, further lookups that would
//           have to wait are refused with kThrottledOp, and are not charged. See Lookup::continues.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/limiter.hpp"
#include "core/clients/replies.hpp"
#include "core/context.hpp"
#include "core/feeds/subtree_requests.hpp"
#include "core/inspect/loads.hpp"

#include <cstddef>
#include <set>

namespace zabd::core {

class Lookups {
public:
    static constexpr std::size_t kDelayedMax = 16;

    /// The references outlive this.
    Lookups(const CoreContext& core, Limiter& limiter, Loads& loads, Replies& replies, SubtreeRequests& subtrees,
            Feeds& feeds)
        : core_(core), limiter_(limiter), loads_(loads), replies_(replies), subtrees_(subtrees), feeds_(feeds) {}

    /// `client` is new.
    void begin(Client& client, const Lookup& lookup);
    /// In the client's turn. Answers and closes it, or else Tenants or Feeds will wake it again.
    void serve(Client& client, Outputs& out);
    void end_wait(Client& client);
    [[nodiscard]] std::size_t count() const { return count_; }

private:
    void serve_subtree(Client& client, const SubtreeQuery& query, Outputs& out);
    /// False: the client waits, or has been answered with `refusal` and kThrottledOp.
    [[nodiscard]] bool admits(Client& client, const Request& request, std::size_t answer_bytes, TreeAnswer refusal,
                              Outputs& out);
    void count_and_finish(Client& client, const Request& request, std::size_t answer_bytes, std::uint64_t work,
                          TreeAnswer answer, Outputs& out);
    void finish(Client& client, TreeAnswer answer, Outputs& out);

    CoreContext core_;
    Limiter& limiter_;
    Loads& loads_;
    Replies& replies_;
    SubtreeRequests& subtrees_;
    Feeds& feeds_;
    std::set<ConnectionId> delayed_;
    std::set<ConnectionId> following_;
    std::size_t count_ = 0;
};

}  // namespace zabd::core
