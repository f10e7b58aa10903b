// Answers the questions of wire/tenant_query.hpp, for clients and for HTTP alike.
//
// Rules     - A caller learns of a tenant only if that admits it, and of its grants only as a manager.
//           - Anybody may ask about its own access. Operators may ask about others, and so may a tenant's managers within
//             its subtree.
//           - A client is shut out if it has used the subtree, or has ephemerals or watches there, and the record gives
//             it less than its tenant does now. Without a tenant so far: less than it has needed.
// Bounds    A page looks at about kPageItems tenants, grants, connections and watches, besides one pass over the ids of
//           all connections, and the ephemerals of one session.
#pragma once

#include "core/clients/client_state.hpp"
#include "core/clients/read_context.hpp"
#include "core/context.hpp"
#include "core/inspect/loads.hpp"
#include "wire/tenant_query.hpp"
#include "znode/watches.hpp"

#include <cstddef>
#include <string_view>

namespace zabd::core {

class TenantQueries {
public:
    static constexpr std::size_t kPageItems = 2000;

    /// The references outlive this.
    TenantQueries(const CoreView& core, const ClientMap& clients, const znode::Watches& watches, const Loads& loads)
        : core_(core), clients_(clients), watches_(watches), loads_(loads) {}

    /// The state is consistent. `asker` is the caller's own connection, if it has one.
    [[nodiscard]] wire::TenantAnswer answer(const wire::TenantQuestion& question, znode::Identities caller,
                                            ConnectionId asker = ConnectionId::kNone) const;
    /// For a getData that has found no node. NoNode: it is no question either.
    [[nodiscard]] ReadOutcome answer(const ReadContext& context, std::string_view body, wire::Encoder& out) const;

private:
    [[nodiscard]] wire::TenantServer server_for(znode::Identities caller) const;
    [[nodiscard]] wire::TenantAnswer list(const std::string& from, znode::Identities caller) const;
    [[nodiscard]] wire::TenantAnswer usage(const wire::TenantQuestion& question, znode::Identities caller,
                                           ConnectionId asker) const;
    [[nodiscard]] wire::TenantAnswer check(const wire::TenantQuestion& question, znode::Identities caller) const;
    [[nodiscard]] wire::TenantAnswer shut_out(const wire::TenantQuestion& question) const;
    [[nodiscard]] wire::TenantAnswer access(const wire::TenantQuestion& question, znode::Identities caller) const;
    [[nodiscard]] const znode::State& state() const { return core_.machine().state(); }

    CoreView core_;
    const ClientMap& clients_;
    const znode::Watches& watches_;
    const Loads& loads_;
};

}  // namespace zabd::core
