// The leader's checks of what one transaction writes below kTenantsPath.
//
// Rules     Deleting a record opens its subtree. So while that exists, the deletion fails with NotEmpty, unless the same
//           multi has set the record, which no tool does by a slip (prepare.cpp).
// Use       No other transaction that changes tenants may be in flight (Prepared::changes_access).
#pragma once

#include "znode/tenants.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

/// Why the ensemble cannot have tenants. Empty: it can.
using TenantObjection = std::function<std::string()>;

/// Why the data cannot be the record of this name, beside the other tenants. Empty: they can.
[[nodiscard]] std::string why_record_is_refused(const Tenants& tenants, std::string_view name, std::string_view data);

class TenantChanges {
public:
    /// The references outlive this.
    TenantChanges(const Tenants& tenants, const TenantObjection& objection)
        : tenants_(tenants), objection_(objection) {}

    /// Why the node at `path`, at or below kTenantsPath, cannot get these data. Empty: it can.
    [[nodiscard]] std::string check(std::string_view path, std::string_view data, bool persistent);

private:
    const Tenants& tenants_;
    const TenantObjection& objection_;
    std::vector<Tenant> added_;  // by earlier operations
};

}  // namespace zabd::znode
