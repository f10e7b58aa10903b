// Decides which requests of a session may run at this member at the same time. A session has one connection.
//
// Rules     - Requests with equal credentials share the connection, unless they name the same lock.
//           - A request without credentials brings a connection of its own, and so runs alone.
//           - A session's requests begin in the order of their arrival.
// Use       Own it by a shared_ptr. Tickets may outlive that.
// Threads   Used on the admin thread only.
#pragma once

#include "admin/owned/ticket.hpp"
#include "base/ids.hpp"

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

namespace zabd::admin {

/// In constant time, because they contain a password.
[[nodiscard]] bool same_credentials(std::string_view left, std::string_view right);

class SessionTurns : public std::enable_shared_from_this<SessionTurns> {
public:
    struct Wish {
        SessionId session = SessionId::kNone;
        std::string credentials{};  // all that a connection is made with
        std::string lock{};         // empty: none
    };

    [[nodiscard]] TicketPtr enter(Wish wish);

private:
    struct Request : Ticket {
        Wish wish;
    };
    struct Session {
        std::list<Request> running;
        std::list<Request> waiting;
        std::set<std::string_view> locks;  // of those that run

        [[nodiscard]] bool admits(const Wish& wish) const;
        void admit_waiting();
    };

    std::map<SessionId, Session> sessions_;
};

}  // namespace zabd::admin
