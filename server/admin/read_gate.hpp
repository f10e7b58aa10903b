// Decides how current a read must be, and makes it so. Every GET passes here before its handler runs.
//
// - A linearizable read sees every write that any member acknowledged before it, and fails without a quorum. The
//   parameter `linearizable` chooses. Without it, a read of the replicated state is linearizable in a session, or with
//   zabd.linearizableReads. A long poll always is.
// - Any other read of that state is answered from this member's copy, and in an ensemble says so in X-Zabd-Stale.
//
// Threads   Used on the admin thread only.
#pragma once

#include "server/admin/router.hpp"
#include "server/config/config.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>

namespace zabd::admin {

inline constexpr const char* kStaleHeader = "X-Zabd-Stale";

class ReadGate {
public:
    /// The references must outlive the object.
    ReadGate(const server::Config& config, server::Queries& queries) : config_(config), queries_(queries) {}

    /// Removes the parameter from the request. Throws BadRequest.
    [[nodiscard]] bool must_be_linearizable(const Route& route, http::Request& request) const;
    /// Waits for a read barrier (core/ensemble/read_barriers.hpp). Throws RequestFailed.
    [[nodiscard]] boost::asio::awaitable<void> confirm() const;
    void mark_unconfirmed(http::Response& response) const;

    /// As the core has last reported it. Only confirm() proves it.
    [[nodiscard]] bool has_quorum() const { return has_quorum_ || !config_.ensemble; }
    void set_quorum(bool has_quorum) { has_quorum_ = has_quorum; }

private:
    const server::Config& config_;
    server::Queries& queries_;
    bool has_quorum_ = false;
};

}  // namespace zabd::admin
