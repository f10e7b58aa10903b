// The replicated state except the sessions: the tree, its ACL lists, and its quotas, tenants and credentials.
#pragma once

#include "base/state_images.hpp"
#include "znode/acl_table.hpp"
#include "znode/credentials.hpp"
#include "znode/quota.hpp"
#include "znode/tenants.hpp"
#include "znode/tree.hpp"

#include <cstdint>

namespace zabd::znode {

struct State {
    State();  // new: the built-in nodes only
    /// Recovered. Counts the users of each ACL list, and finds the tenants and the quotas, with their usage. The tree has
    /// a root, and the table has all ACL lists that the tree uses.
    State(AclTable acls_restored, Tree tree_restored);

    AclTable acls;
    Tree tree;
    Quotas quotas;
    Tenants tenants;
    Credentials credentials;

    /// The whole state, as images in order of ids: the start of a checkpoint. The caller adds zxid and sessions.
    [[nodiscard]] StateImages images() const;
    [[nodiscard]] std::uint64_t memory_bytes() const { return tree.memory_bytes() + acls.memory_bytes(); }
    /// O(n), for tests and the simulator.
    void check_invariants() const;
};

}  // namespace zabd::znode
