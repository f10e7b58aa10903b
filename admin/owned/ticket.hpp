// A request's place in a queue, and then its right to what it has waited for. Both end with the last copy of the pointer.
#pragma once

#include <functional>
#include <memory>

namespace zabd::admin {

struct Ticket {
    bool granted = false;
    std::function<void()> on_grant{};  // must not use the queue

    void grant() {
        granted = true;
        if (on_grant) on_grant();
    }
};
using TicketPtr = std::shared_ptr<Ticket>;

}  // namespace zabd::admin
