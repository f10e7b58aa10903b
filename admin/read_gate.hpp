// Decides how current a read must be, and makes it so. Every GET passes here before its handler runs.
//
// - A linearizable read sees every write that any member acknowledged before it, and fails without a quorum. That
//   is the default for the replicated state, because a caller has no session that would keep the order between members.
//   Concurrent reads share one round to the leader (core/ensemble/syncs.hpp).
// - With linearizable=false, a read is answered from this member's copy, and in an ensemble says so in X-Zabd-Stale.
//   A long poll ignores that.
// - A read of that state which names a session is answered only if the session is still open after the read.
//
// Threads   Used on the admin thread only.
#pragma once

#include "admin/router.hpp"
#include "base/ids.hpp"
#include "config/config.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::admin {

inline constexpr const char* kStaleHeader = "X-Zabd-Stale";

class ReadGate {
public:
    /// The references must outlive the object.
    ReadGate(const config::Config& config, server::Queries& queries) : config_(config), queries_(queries) {}

    /// Removes the parameter from the request. Throws BadRequest.
    [[nodiscard]] static bool must_be_linearizable(const Route& route, http::Request& request);
    /// Waits for a read barrier (core/ensemble/read_barriers.hpp). Throws RequestFailed.
    [[nodiscard]] boost::asio::awaitable<void> confirm() const;
    /// Throws RequestFailed if the session has ended, or its credential has been revoked. Does not renew it.
    [[nodiscard]] boost::asio::awaitable<void> require_open(SessionId session) const;
    /// Only for the latter.
    [[nodiscard]] boost::asio::awaitable<void> refuse_revoked(SessionId session) const;
    void mark_unconfirmed(http::Response& response) const;

    /// As the core has last reported it. Only confirm() proves it.
    [[nodiscard]] bool has_quorum() const { return has_quorum_ || !config_.ensemble; }
    void set_quorum(bool has_quorum) { has_quorum_ = has_quorum; }

private:
    const config::Config& config_;
    server::Queries& queries_;
    bool has_quorum_ = false;
};

}  // namespace zabd::admin
