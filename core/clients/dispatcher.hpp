// Checks each admitted frame, and passes it to the part that handles it: Handshakes, Authentication or RequestOrder.
//
// Order     Pings and authentication do not wait for earlier replies. A write that this server cannot accept, for
//           example with a full disk, is refused in the session's order.
// Invariant A request reaches RequestOrder only if its client has authenticated as required, and its session is alive.
#pragma once

#include "core/clients/authentication.hpp"
#include "core/clients/handshakes.hpp"
#include "core/clients/request_order.hpp"
#include "core/inspect/loads.hpp"

#include <string_view>

namespace zabd::core {

class Dispatcher {
public:
    /// The references outlive this.
    Dispatcher(const CoreView& core, const MemberRole& role, Availability& availability, Authentication& authentication,
               Handshakes& handshakes, Limiter& limiter, Loads& loads, RequestOrder& order, Replies& replies)
        : core_(core),
          role_(role),
          availability_(availability),
          authentication_(authentication),
          handshakes_(handshakes),
          limiter_(limiter),
          loads_(loads),
          order_(order),
          replies_(replies) {}

    /// The frame also keeps its session alive. `since`: when it arrived.
    void execute(Client& client, std::string_view frame, Instant since, Outputs& out);
    /// A ping needs no admission now. Its reply names a zxid from before the client's queued events.
    /// If only the lease or a full send buffer prevents the reply, the client is woken when that changes.
    [[nodiscard]] bool ping_may_overtake(Client& client, Outputs& out);
    /// The client is in a state in which its pings wait only for the lease and for its send buffer.
    [[nodiscard]] bool takes_pings(const Client& client) const;

private:
    void handle_login(Client& client, const Request& request, Outputs& out);
    void handle_write(Client& client, const Request& request, Outputs& out);
    void handle_write_read_only(Client& client, const Request& request, Outputs& out);
    /// Answers ahead of all queued requests, and closes the connection.
    void answer_last(Client& client, const Request& request, Zxid zxid, wire::ErrorCode error, Outputs& out);

    CoreView core_;
    const MemberRole& role_;
    Availability& availability_;
    Authentication& authentication_;
    Handshakes& handshakes_;
    Limiter& limiter_;
    Loads& loads_;
    RequestOrder& order_;
    Replies& replies_;
};

}  // namespace zabd::core
