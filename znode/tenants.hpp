// The tenants in force, and what they allow a caller at a path. Every way to a node asks here, before it looks at the
// tree, and then checks the ACLs as well.
//
// Source    The records below kTenantsPath (tenant.hpp). The table is a part of the state, derived from the tree.
// Rules     - The answer depends only on the path, the caller and the records. So a refusal shows nothing of the tree,
//             not even whether the node exists. Only the name of a subtree's top is visible, in its parent's list.
//           - Operators are exempt: super users, and the operator's HTTP token. Only they change records, and, while
//             there are tenants, quotas. A tenant's managers may read its record.
//           - Only operators get at the credentials.
//           - The quota nodes of a path can be read like that path.
//           - The leader refuses a record that is malformed, or whose subtree overlaps another. If one is stored all the
//             same, its valid lines count, and of overlapping subtrees the highest, and then the first by name.
// Bounds    A question costs one look-up for each depth at which there are subtrees, whatever their number.
#pragma once

#include "base/ids.hpp"
#include "wire/acl.hpp"
#include "znode/acl_rules.hpp"
#include "znode/node_store.hpp"
#include "znode/tenant.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::znode {

class Tree;

/// What the tenant's grants give the caller, or all permissions for an operator.
[[nodiscard]] std::int32_t granted(const Tenant& tenant, Permissions& caller);

/// A caller's standing at one path. Valid until the tenants change.
struct Standing {
    enum class Place : std::uint8_t { kOutside, kSubtree, kRecords, kQuotas, kCredentials };
    Place place = Place::kOutside;
    std::int32_t permissions = wire::kAllPermissions;
    const Tenant* tenant = nullptr;  // whose subtree, record or quota this is, if anyone's
    std::size_t top_size = 0;        // of the part of the path from which on the standing is the same

    /// Only operators write there, so the ACLs are not asked.
    [[nodiscard]] bool is_of_operators() const { return place == Place::kRecords || place == Place::kCredentials; }
    /// One of the bits is enough, as with an ACL.
    [[nodiscard]] bool allows(std::int32_t wanted = wire::kRead) const { return (permissions & wanted) != 0; }
};

class Tenants {
public:
    Tenants() = default;
    /// Reads the records.
    explicit Tenants(const Tree& tree);
    /// The indexes point into the entries.
    Tenants(const Tenants&) = delete;
    Tenants(Tenants&&) = default;
    Tenants& operator=(Tenants&&) = default;

    /// The node is a record, which has just been created or set.
    void put(const Node& record);
    void remove(std::string_view name, Zxid zxid);

    // --- the check ---
    [[nodiscard]] Standing standing_at(std::string_view path, Permissions& caller) const {
        return empty() && !is_own_node(path) ? Standing{} : look_up(path, caller);
    }
    [[nodiscard]] Standing standing_at(std::string_view path, Identities identities) const {
        Permissions caller(identities);
        return standing_at(path, caller);
    }
    /// For a walk that may read the node's parent: whether it has to stop at this node. Needs no path for deep nodes.
    [[nodiscard]] bool bars(const Tree& tree, const Node& node, Identities identities) const {
        return !empty() && bars_shallow(tree, node, identities);
    }
    /// Whether the path is above the subtree of a tenant that gives the caller one of these permissions.
    [[nodiscard]] bool leads_to_own(std::string_view path, std::int32_t wanted, Permissions& caller) const;
    /// The nodes below `path` that are in subtrees which the caller may not read, without their tops.
    [[nodiscard]] std::size_t nodes_hidden_below(const Tree& tree, std::string_view path, Permissions& caller) const;

    // --- the records ---
    [[nodiscard]] bool empty() const { return entries_.empty(); }
    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    [[nodiscard]] const Tenant* named(std::string_view name) const;
    /// The tenant whose subtree has the path, which may be any text.
    [[nodiscard]] const Tenant* covering(std::string_view path) const;
    /// The tenants whose subtrees are below the path, in the order of their paths.
    [[nodiscard]] std::vector<const Tenant*> below(std::string_view path) const;
    [[nodiscard]] bool has_below(std::string_view path) const { return !range_below(path).empty(); }
    /// A tenant whose subtree is at, above or below the path.
    [[nodiscard]] const Tenant* overlapping(std::string_view path) const;
    /// As Tree::sums_at() for the subtree of one of these tenants, but mostly without a look-up.
    [[nodiscard]] static NodeSums usage_of(const Tenant& tenant, const Tree& tree);
    /// This and the next are in the order of their names.
    void for_each(const std::function<void(const Tenant&)>& visit) const;
    /// The tenants with a grant for one of the identities. Looks only at these, and at grants for networks or everybody.
    [[nodiscard]] std::vector<const Tenant*> admitting(Identities identities) const;

    // --- changes ---
    /// Differs after each change, and between tables.
    using Edition = std::shared_ptr<const char>;
    [[nodiscard]] const Edition& edition() const { return edition_; }
    /// No tenant was removed after this zxid. Until then, any path may have been another tenant's.
    [[nodiscard]] Zxid removed_at() const { return removed_at_; }
    /// The changes at or below `path` after this zxid may be judged by the tenants that are in force now. Earlier ones
    /// may have been a former tenant's, or the caller may have seen them under other grants.
    [[nodiscard]] Zxid settled_at(std::string_view path) const;
    /// The highest settled_at() of all paths, or more.
    [[nodiscard]] Zxid changed_at() const { return changed_at_; }

    /// O(tenants): reads the records again. For tests and the simulator.
    void check_invariants(const Tree& tree) const;

private:
    struct Entry : Tenant {
        Zxid created_at;
        Zxid changed_at;
        mutable Slot top_slot = kNoSlot;  // where the node with top_id was last found
        mutable NodeId top_id = NodeId::kNone;
    };
    using BySubtree = std::map<std::pair<std::string_view, std::string_view>, const Entry*>;  // and then by name
    struct PathHash {
        std::size_t operator()(std::string_view path) const { return hash_of_path(path); }
    };

    [[nodiscard]] Standing look_up(std::string_view path, Permissions& caller) const;
    [[nodiscard]] Standing in_records(std::string_view path, Permissions& caller) const;
    [[nodiscard]] Standing in_quotas(std::string_view path, Permissions& caller) const;
    [[nodiscard]] bool bars_shallow(const Tree& tree, const Node& node, Identities identities) const;
    [[nodiscard]] const Entry* entry_covering(std::string_view path) const;
    [[nodiscard]] std::ranges::subrange<BySubtree::const_iterator> range_below(std::string_view path) const;
    void erase(std::string_view name, Zxid zxid);
    void index_subtree(std::string_view subtree);

    std::map<std::string, Entry, std::less<>> entries_;
    BySubtree by_subtree_;
    boost::unordered_flat_map<std::string_view, const Entry*, PathHash>
        tops_;                  // the first of by_subtree_ for each path
    std::uint64_t depths_ = 0;  // bit N: a subtree with N + 1 names exists, or did
    /// The hash of each grant's identity, or 0 if it is for many, and the tenant's name.
    std::set<std::pair<std::size_t, std::string_view>> by_grantee_;
    Edition edition_ = std::make_shared<char>();
    Zxid removed_at_;
    Zxid changed_at_;
};

/// Tenants::standing_at() for one caller, whose identities only grow. A caller mostly stays in one subtree, so this
/// remembers the last one.
class TenantGate {
public:
    [[nodiscard]] Standing at(const Tenants& tenants, std::string_view path, Permissions& caller) {
        const bool same = edition_ == tenants.edition() && identities_ == caller.identities().size() &&
                          path.starts_with(last_.tenant->subtree) &&
                          (path.size() == last_.top_size || path[last_.top_size] == '/');
        return same ? last_ : ask(tenants, path, caller);
    }

private:
    [[nodiscard]] Standing ask(const Tenants& tenants, std::string_view path, Permissions& caller);

    Tenants::Edition edition_;  // null until last_ is in a subtree
    std::size_t identities_ = 0;
    Standing last_;
};

}  // namespace zabd::znode
