// The connections of this server's clients, and which connection owns which session.
//
// Rules     - A connection gets its session at the handshake, and never has another one. Only a session's owner is
//             answered when a transaction of the session is applied.
//           - A connection owns a new session from the submission of its createSession. It owns an older session from
//             the connect reply, and not while it waits for the revalidation.
//           - A connection that is being closed stays the owner until it is removed, the session is disowned, or
//             another connection becomes the owner.
// Invariant A session has at most one owner on this server. Every connection in the phase kOpen or kResuming owns its
//           session. A Client stays at its address from add() to remove().
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/prefetch.hpp"
#include "core/clients/client_state.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <algorithm>
#include <vector>

namespace zabd::core {

class ConnectionTable {
public:
    /// The id is not in use.
    Client& add(ConnectionId connection) {
        const auto [entry, fresh] = clients_.try_emplace(connection);
        ZABD_ASSERT(fresh);
        entry->second.id = connection;
        index_.emplace(connection, &entry->second);
        return entry->second;
    }
    /// Its requests and events were dropped before.
    void remove(const Client& client) {
        ZABD_ASSERT(client.queued() == 0);
        ZABD_ASSERT(!client.unsent.has_events());
        const auto connection = client.id;
        if (connection_of(client.session) == connection) disown(client.session);
        clients_.erase(connection);
        index_.erase(connection);
    }

    /// nullptr: the connection has gone.
    [[nodiscard]] Client* find(ConnectionId connection) {
        const auto found = index_.find(connection);
        return found == index_.end() ? nullptr : found->second;
    }
    /// Only saves time: the client will be used soon.
    void prefetch_client(ConnectionId connection) const {
        if (const auto found = index_.find(connection); found != index_.end()) prefetch_all(*found->second);
    }
    [[nodiscard]] Client& at(ConnectionId connection) {
        auto* client = find(connection);
        ZABD_ASSERT(client);
        return *client;
    }
    /// In no order. Callers may change the clients, but add and remove none.
    [[nodiscard]] ClientMap& all() { return clients_; }
    [[nodiscard]] const ClientMap& all() const { return clients_; }
    /// Ascending, for loops whose order reaches an output.
    [[nodiscard]] std::vector<ConnectionId> in_order() const {
        std::vector<ConnectionId> ids;
        ids.reserve(clients_.size());
        for (const auto& [id, client] : clients_) ids.push_back(id);
        std::ranges::sort(ids);
        return ids;
    }

    /// The client owns its session from now on, in place of any former owner.
    void make_owner(Client& client) {
        ZABD_ASSERT(client.session != SessionId::kNone);
        ZABD_ASSERT(client.phase == Client::Phase::kOpening || client.phase == Client::Phase::kOpen);
        ZABD_ASSERT(find(client.id) == &client);
        owners_[client.session] = &client;
    }
    void disown(SessionId session) { owners_.erase(session); }
    [[nodiscard]] std::size_t owner_count() const { return owners_.size(); }
    /// nullptr: the session has no owner here.
    [[nodiscard]] Client* owner_of(SessionId session) {
        const auto found = owners_.find(session);
        if (found == owners_.end()) return nullptr;
        ZABD_ASSERT(found->second->session == session);
        return found->second;
    }
    /// The owner's id, or kNone.
    [[nodiscard]] ConnectionId connection_of(SessionId session) const {
        const auto found = owners_.find(session);
        return found == owners_.end() ? ConnectionId::kNone : found->second->id;
    }
    /// Also if the connection does not own it. kNone: the connection has gone, or has no session yet.
    [[nodiscard]] SessionId session_of(ConnectionId connection) const {
        const auto found = clients_.find(connection);
        return found == clients_.end() ? SessionId::kNone : found->second.session;
    }

    void check_invariants() const {
        using enum Client::Phase;
        ZABD_ASSERT(index_.size() == clients_.size());
        for (const auto& [session, owner] : owners_) ZABD_ASSERT(session_of(owner->id) == session);
        for (const auto& [id, client] : clients_) {
            const bool owns = connection_of(client.session) == id;
            if (client.phase == kOpen || client.phase == kResuming) ZABD_ASSERT(owns);
            if (client.phase == kNew || client.phase == kValidating) ZABD_ASSERT(!owns);
        }
    }

private:
    ClientMap clients_;
    boost::unordered_flat_map<ConnectionId, Client*> index_;  // a search in clients_ reads other clients' memory
    boost::unordered_flat_map<SessionId, Client*> owners_;
};

}  // namespace zabd::core
