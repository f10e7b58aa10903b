// The health warning that credentials expire soon.
//
// Rules     - It names no credential, because anybody can read the health record.
//           - A credential with a successor of its name counts only while this member's clients still use it.
// Bounds    Looks at all credentials after they have changed, and otherwise at most once a second.
#pragma once

#include "base/time.hpp"
#include "core/credential_use.hpp"
#include "znode/credential_table.hpp"

#include <string>

namespace zabd::server {

class CredentialExpiry {
public:
    /// Empty: there is nothing to warn of.
    [[nodiscard]] const std::string& warning(const znode::CredentialTable& table, const core::CredentialUses& uses,
                                             WallTime now);

private:
    znode::CredentialTable table_;
    WallTime checked_at_{};
    std::string warning_;
};

}  // namespace zabd::server
