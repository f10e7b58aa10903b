// Requests that were taken from clients and not answered yet: counted, and bounded by pausing clients.
//
// Shared    requests that are under way count for all clients: at Options::outstanding_max, each one that sends another
//           is paused.
// Own       frames that are held count for their client alone. It may not read its answers, or have a limited rate, and
//           that must not stop the others.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/ensemble/member.hpp"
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
    void forget(ConnectionId connection) { resumable_.erase(connection); }

    /// Lets paused clients go on whose own frames fit again, unless too much is in flight.
    void resume(Clients& clients, Outputs& out);

    /// Requests in all.
    [[nodiscard]] std::size_t size() const { return size_; }
    /// Those that are not merely held.
    [[nodiscard]] std::size_t under_way() const { return under_way_; }
    /// Of their frames, or of this leader's proposals if those are more.
    [[nodiscard]] std::size_t write_bytes() const;

private:
    void pause_if_too_much(Client& client, Outputs& out);
    void note_less(const Client& client);
    [[nodiscard]] bool too_many_in_flight() const;
    [[nodiscard]] bool has_too_much(const Client& client) const;

    CoreContext core_;
    const Member& member_;
    std::size_t size_ = 0;
    std::size_t under_way_ = 0;
    std::size_t under_way_bytes_ = 0;
    std::set<ConnectionId> resumable_;  // paused clients, except those that are known to have too much themselves
};

}  // namespace zabd::core
