// The ensemble's credentials: a part of the state, derived from the nodes below kCredentialsPath (credential.hpp).
//
// Rules     A session whose credential has been revoked owns the ephemeral end_mark_path(). No member takes its client
//           back, so the session expires, and its locks are released only when the client must have noticed.
#pragma once

#include "base/ids.hpp"
#include "znode/acl_table.hpp"
#include "znode/credential_table.hpp"
#include "znode/node.hpp"
#include "znode/path.hpp"

#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::znode {

class Tree;

/// Whether the path is kCredentialsPath, or below it.
[[nodiscard]] inline bool is_in_credentials(std::string_view path) {
    return path.starts_with(kCredentialsPath) && is_at_or_below(path, kCredentialsPath);
}
[[nodiscard]] std::string end_mark_path(SessionId session);

class Credentials {
public:
    Credentials() = default;
    /// Reads the records.
    Credentials(const Tree& tree, const AclTable& acls);

    /// The transaction has created, changed or deleted the node at this path, which is_in_credentials().
    void update(const Tree& tree, const AclTable& acls, std::string_view path, Zxid zxid);

    [[nodiscard]] const CredentialTable& table() const { return table_; }
    /// One of the tokens with this name. All have the same role and tenant.
    [[nodiscard]] const Credential* token_named(std::string_view name) const;
    [[nodiscard]] bool has_end_mark(const Tree& tree, SessionId session) const;

    /// The last update() since this was built.
    [[nodiscard]] Zxid changed_at() const { return changed_at_; }
    /// The last one that may have made a credential invalid.
    [[nodiscard]] Zxid restricted_at() const { return restricted_at_; }

    /// O(credentials): reads the records again. For tests and the simulator.
    void check_invariants(const Tree& tree, const AclTable& acls) const;

private:
    CredentialTable table_;
    std::set<std::pair<std::string, std::string>> tokens_;  // name and fingerprint
    Zxid changed_at_;
    Zxid restricted_at_;
};

}  // namespace zabd::znode
