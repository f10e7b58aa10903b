// Finds out, before the first write, what the server would refuse of an import.
//
// Use       announce() every node. Then add() them all again in that order, and finish().
// Why       Only the server knows its schemes, its limits, and whether an ACL matches this client. So the check sends
//           trials: transactions whose last operation must fail. One trial stands for all nodes with the same ACL and kind
//           below the same kind of parent.
// Bounds    8 bytes for each node, some more for each parent, and each ACL once.
// Errors    Failure, without an effect. Not found: a quota that only the sum of the nodes exceeds, and what other
//           clients change afterwards.
#pragma once

#include "ops/subtree/counters.hpp"
#include "ops/subtree/import.hpp"
#include "ops/subtree/tenant_places.hpp"

#include <deque>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>
#include <vector>

namespace zabd::ops::subtree {

struct ImportOptions {
    Existing existing = Existing::kFail;
    Incomplete incomplete = Incomplete::kRefuse;
    CounterOptions counters{};
    bool creates_ancestors = false;  // of the root; the caller does that after the check
    bool leaves_open = false;        // see tenant_places.hpp
};

class ImportCheck {
public:
    ImportCheck(std::string root, const ImportOptions& options);

    /// Nodes have absolute paths.
    void announce(const ExportedNode& node);
    boost::asio::awaitable<void> add(Tree& tree, const std::vector<ExportedNode>& nodes);
    boost::asio::awaitable<void> finish(Tree& tree);

private:
    using Hash = std::size_t;  // of a path
    /// Of a node that others need.
    struct Place {
        const wire::AclList* acl_if_new = nullptr;  // nullptr: the node exists, or has not come yet
        std::int64_t creations = 0;                 // if it exists
    };
    enum class Action : std::uint8_t { kCreate, kSet, kAdvance };
    struct Trial {
        Action action = Action::kCreate;
        ExportedNode node;             // without data
        bool needs_new_nodes = false;  // from earlier lines, which the trial creates too
    };
    /// What decides the outcome of a trial: for a create the parent, as its new ACL or as its path; the own ACL; the kind.
    using TrialClass = std::tuple<Action, const wire::AclList*, Hash, const wire::AclList*, znode::Kind>;

    boost::asio::awaitable<void> begin(Tree& tree);
    void require_protection(const ExportedNode& node) const;
    void require_digests(const ExportedNode& node, std::string_view otherwise) const;
    void note_new(const ExportedNode& node);
    boost::asio::awaitable<void> note_existing(Tree& tree, const ExportedNode& node, const LookedUp& found);
    void note_size(const ExportedNode& node, std::size_t bytes);
    void note_counters(const NeededCounters::ByPath& needed);
    boost::asio::awaitable<void> run_trials(Tree& tree);
    void add_trial(const Trial& trial, Transaction& part, std::set<std::string, std::less<>>& created) const;
    boost::asio::awaitable<void> try_largest(Tree& tree) const;
    [[nodiscard]] Place place_of(std::string_view path) const;
    [[nodiscard]] const wire::AclList* interned(const wire::AclList& acl);

    std::string root_;
    ImportOptions options_;
    bool begun_ = false;
    bool needs_tenants_ = false;
    TenantPlaces tenants_;
    std::deque<Hash> paths_;                  // sorted by begin()
    std::unordered_map<Hash, Place> places_;  // parents, and nodes with a counter
    std::map<std::string, wire::AclList> acls_;
    std::set<TrialClass> tried_;
    std::vector<Trial> trials_;  // not sent yet
    NeededCounters counters_;
    std::uint64_t new_bytes_ = 0;
    std::int64_t gaps_ = 0;
    std::pair<std::int64_t, std::string> widest_gap_;
    std::pair<std::size_t, std::string> largest_;  // the bytes of an operation, and its path
};

}  // namespace zabd::ops::subtree
