// The leader's checks of what one transaction writes below kCredentialsPath.
//
// Rules     - A revocation is final. Only a token that the ensemble has issued can be deleted, once it is revoked or expired:
//             without its record it is unknown. Any other credential would be valid again.
//           - A record changes only in its expiry, or by its revocation.
//           - Tokens of one name are one identity, so they have one role and tenant.
//           - The last operator's token cannot be revoked, nor its life be shortened.
// Use       No other transaction that changes an existing credential, or revokes one, may be in flight.
#pragma once

#include "base/time.hpp"
#include "znode/acl_rules.hpp"
#include "znode/credentials.hpp"
#include "znode/owner.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace zabd::znode {

/// A node that is to be created at or below kCredentialsPath.
struct NewCredentialNode {
    std::string_view path;
    std::string_view data;
    std::int64_t owner = kPersistentOwner;
    const wire::AclList& acl;
    const wire::AclList& parent_acl;

    /// Empty: it is the top, the session's own end mark, or a record, which CredentialChanges checks further.
    [[nodiscard]] std::string why_refused(SessionId session, Identities creator) const;
};

class CredentialChanges {
public:
    /// The references outlive this. `files` are this member's.
    CredentialChanges(const Credentials& credentials, const FileTokens& files, WallTime now)
        : credentials_(credentials), files_(files), now_(now) {}

    /// Why the record cannot get these data, or be deleted if there are none. Empty: it can.
    [[nodiscard]] std::string check(std::string_view fingerprint, std::optional<std::string_view> data);
    /// Whether an accepted operation may make a credential invalid.
    [[nodiscard]] bool restricts() const { return !restricted_.empty(); }

private:
    [[nodiscard]] std::string check_new(const Credential& credential) const;
    [[nodiscard]] std::string check_change(const Credential& former, const Credential& credential) const;
    [[nodiscard]] bool is_operators(std::string_view fingerprint) const;
    [[nodiscard]] bool has_other_operator(std::string_view fingerprint) const;

    const Credentials& credentials_;
    const FileTokens& files_;
    WallTime now_;
    std::set<std::string, std::less<>> restricted_;  // by earlier operations
};

}  // namespace zabd::znode
