// A caller's grants, copied from the core, for the routes by which a team helps itself.
//
// Rules     - Locks and sessions need the grant read. An application sees them only within its tenants.
//           - Audit records and past states ignore ACLs, so they need the grant manage. They begin when the tenant was
//             added, because before that its subtree may have been somebody else's.
// Threads   A copy may be read on any thread.
#pragma once

#include "admin/router.hpp"
#include "base/ids.hpp"
#include "core/inspect/inspect.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::admin {

class TenantGrants {
public:
    struct Added {
        Zxid zxid;
        WallTime time{};
    };
    struct Grant {
        std::optional<Added> managed_since{};  // nullopt: the caller does not manage the tenant
    };

    /// Of the tenants that admit the identities. Call on the core thread, as the next one.
    [[nodiscard]] static TenantGrants own(const core::Inspector& member, znode::Identities identities);
    /// Also has the tenants that do not admit them.
    [[nodiscard]] static TenantGrants all(const core::Inspector& member, znode::Identities identities);

    /// Whether the ensemble has tenants, whoever they admit.
    [[nodiscard]] bool has_tenants() const { return has_tenants_; }
    [[nodiscard]] bool empty() const { return by_subtree_.empty(); }
    /// The subtree that has the path, which may be any text, and its grant. nullptr: there is none.
    [[nodiscard]] const std::pair<const std::string, Grant>* covering(std::string_view path) const;
    [[nodiscard]] bool has_below(std::string_view path) const;
    [[nodiscard]] std::optional<Added> managed_since(std::string_view path) const;
    /// The managed subtrees at or below the path.
    [[nodiscard]] std::vector<std::string> managed_from(std::string_view path) const;

private:
    std::map<std::string, Grant, std::less<>> by_subtree_;
    bool has_tenants_ = false;
};

[[nodiscard]] boost::asio::awaitable<TenantGrants> grants_of(server::Queries& queries, const Caller& caller);
/// The same for a reader's route. Throws RequestFailed with 403 for an application that no tenant admits.
[[nodiscard]] boost::asio::awaitable<TenantGrants> reading_grants_of(server::Queries& queries, const Caller& caller);

/// Whether a tenant gives this certificate itself the grant write or manage.
[[nodiscard]] boost::asio::awaitable<bool> is_team_certificate(server::Queries& queries,
                                                               const std::vector<std::string>& subjects);

/// Throws RequestFailed with 403: the caller has neither this role nor a tenant's grant with these permissions.
[[noreturn]] void fail_without_grant(const Caller& caller, AccessRole role, std::int32_t permissions);

}  // namespace zabd::admin
