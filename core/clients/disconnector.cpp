#include "core/clients/disconnector.hpp"

#include "base/assert.hpp"

namespace zabd::core {

void Disconnector::close(Client& client, Outputs& out) {
    if (client.phase == Client::Phase::kClosing) return;
    client.phase = Client::Phase::kClosing;
    // It gets the rest when it sets its watches again.
    while (!client.events.empty() && core_.pipeline.is_whole() && core_.work.left() &&
           parts_.pacing.has_room(client, out))
        parts_.events.send_some(client, out);
    release(client, out);
    out.items.emplace_back(CloseClient{client.id});
}

void Disconnector::disconnect(SessionId session, Outputs& out) {
    auto* owner = parts_.connections.owner_of(session);
    if (!owner) return;
    close(*owner, out);
    parts_.connections.disown(session);
}

/// What is committed must be applied, so when memory is short, a client has to go. It may find another member.
void Disconnector::close_for_memory(Outputs& out) {
    if (auto* client = parts_.watches.one_too_many(parts_.connections.all())) {
        out.items.emplace_back(client->hit(Limit::kWatchMemory));
        close(*client, out);
    }
    if (parts_.events.bytes() <= core_.options.event_bytes_max) return;
    auto* client = parts_.events.furthest_behind();
    if (!client || client->in_turns || core_.now.monotonic - client->events.front().fanout->since <= kEventsLate)
        return;
    out.items.emplace_back(client->hit(Limit::kNotReading));
    close(*client, out);
}

void Disconnector::gone(Client& client, Outputs& out) {
    if (client.phase != Client::Phase::kClosing) {
        if (client.session != SessionId::kNone) ++core_.status.counters.connections_dropped;
        release(client, out);
    }
    parts_.backlog.forget(client.id);
    parts_.connections.remove(client);
    parts_.backlog.resume(parts_.connections.all(), out);
}

void Disconnector::release(Client& client, Outputs& out) {
    parts_.audit.abandoned(client, out);
    parts_.watches.drop(client.id);
    parts_.events.drop(client);
    parts_.tenants.leave(client.id);
    parts_.pacing.forget(client.id);
    parts_.backlog.drop(client);
    ZABD_ASSERT(client.queued() == 0);
    ZABD_ASSERT(client.events.empty());
}

}  // namespace zabd::core
