// Checks an admitted request, and hands it to the part that executes it.
//
// Where     Logins go to Authentication, and reads and writes to RequestOrder.
// Writes    that this server cannot take, for example for want of room in the log, become refusals in the same order.
// Pings     need no admission. A ping reads nothing, and its reply names a zxid from before the events that wait.
// Alive     A request keeps its session alive.
#pragma once

#include "base/time.hpp"
#include "core/clients/authentication.hpp"
#include "core/clients/availability.hpp"
#include "core/clients/client_state.hpp"
#include "core/clients/replies.hpp"
#include "core/clients/request_order.hpp"
#include "core/clients/tenants.hpp"
#include "core/context.hpp"
#include "core/ensemble/member.hpp"
#include "core/inspect/loads.hpp"
#include "core/outputs.hpp"
#include "core/request.hpp"
#include "wire/error_codes.hpp"

#include <string_view>

namespace zabd::core {

class Dispatcher {
public:
    /// The references outlive this.
    Dispatcher(const CoreContext& core, const Member& member, Availability& availability,
               Authentication& authentication, Tenants& tenants, Loads& loads, RequestOrder& order, Replies& replies)
        : core_(core),
          member_(member),
          availability_(availability),
          authentication_(authentication),
          tenants_(tenants),
          loads_(loads),
          order_(order),
          replies_(replies) {}

    void execute(Client& client, std::string_view frame, Instant since, Outputs& out);
    /// The frame may be executed now, whatever of its client waits.
    [[nodiscard]] bool may_overtake(Client& client, std::string_view frame, Outputs& out) const;

private:
    void handle_login(Client& client, const Request& request, Outputs& out);
    void handle_write(Client& client, const Request& request, Outputs& out);
    void handle_write_read_only(Client& client, const Request& request, Outputs& out);
    /// Answers at once, whatever waits, and closes the connection.
    void answer_last(Client& client, const Request& request, Zxid zxid, wire::ErrorCode error, Outputs& out);

    CoreContext core_;
    const Member& member_;
    Availability& availability_;
    Authentication& authentication_;
    Tenants& tenants_;
    Loads& loads_;
    RequestOrder& order_;
    Replies& replies_;
};

}  // namespace zabd::core
