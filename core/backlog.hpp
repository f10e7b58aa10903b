// Requests that were taken from clients and not answered yet: counted, and bounded by pausing clients.
#pragma once

#include "core/client_state.hpp"
#include "core/member.hpp"
#include "core/outputs.hpp"

#include <cstddef>
#include <set>
#include <string_view>

namespace zabd::core {

class Backlog {
public:
    Backlog(const CoreContext& core, const Member& member) : core_(core), member_(member) {}

    /// Behind the client's other requests.
    void push(Client& client, Waiting&& waiting, Outputs& out);
    Waiting pop(Client& client);
    /// A frame that cannot be looked at yet.
    void hold(Client& client, std::string_view frame, Outputs& out);
    Held pop_held(Client& client);
    /// All of the client's.
    void drop(Client& client);
    void forget(ConnectionId connection) { paused_.erase(connection); }

    /// Lets paused clients go on whose frames fit again, unless too much is in flight.
    void resume(Clients& clients, Outputs& out);

    /// Requests in all.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    void pause_if_too_much(Client& client, Outputs& out);
    [[nodiscard]] bool too_many_in_flight() const;

    CoreContext core_;
    const Member& member_;
    std::size_t size_ = 0;
    std::set<ConnectionId> paused_;
};

}  // namespace zabd::core
