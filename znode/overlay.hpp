// The tree as it will be after all proposals in flight are applied. A leader validates requests against it.
//
// - The overlay holds the nodes that proposals in flight change, by path. All other nodes are read from the tree. The
//   overlay is cleared when leadership is lost.
// - The changes of one transaction see each other, and are kept or undone together. So a multi that fails halfway
//   leaves no trace, not even in sequence counters.
// - Paths are absolute; the root is "/".
//
// Bounds    Memory grows with the proposals in flight.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "wire/acl.hpp"
#include "znode/ephemerals.hpp"
#include "znode/node_store.hpp"
#include "znode/path_index.hpp"
#include "znode/pending_usage.hpp"
#include "znode/state.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::znode {

/// The part of a node that validation needs.
struct PendingNode {
    bool exists = false;
    Slot entry = kNoSlot;  // where the overlay has found it, so that a change needs no second lookup
    Zxid czxid{};
    Zxid mzxid{};
    Zxid pzxid{};
    std::int64_t ctime_ms = 0;
    std::int64_t mtime_ms = 0;
    std::int64_t owner = 0;  // encoded, see owner.hpp
    std::int32_t version = 0;
    std::int32_t creations = 0;
    std::int32_t aversion = 0;
    std::uint32_t child_count = 0;
    std::int32_t data_bytes = 0;
    AclId acl = AclId::kOpen;                            // valid while acl_in_flight is null
    std::shared_ptr<const wire::AclList> acl_in_flight;  // set by a proposal in flight: the list has no id yet
};

[[nodiscard]] wire::Stat stat_of(const PendingNode& node);

/// What is left for one request to look at in Overlay::subtree().
struct SubtreeBudget {
    std::int64_t nodes = 0;
    std::int64_t path_bytes = 0;

    [[nodiscard]] bool exceeded() const { return nodes < 0 || path_bytes < 0; }
};

/// The ephemerals that proposals in flight create or delete, by session.
///
/// Order     Changes come in the order of their zxids. The oldest leave when they are applied, the newest when they are
///           undone.
/// Bounds    O(1) for each change. A session's changes are chained, so a query for one session looks at no other's.
class PendingEphemerals {
public:
    struct Change {
        Zxid zxid;
        SessionId session{};
        EphemeralUsage usage;  // negative for a deletion
        Slot entry = kNoSlot;  // the node's in the overlay
    };

    void add(const Change& change) {
        ZABD_ASSERT(links_.empty() || links_.back().change.zxid <= change.zxid);
        auto& chain = chains_[change.session];
        chain.usage += change.usage;
        links_.push_back({change, std::exchange(chain.newest, oldest_ + links_.size())});
    }
    /// Takes back the changes of the newest transaction, if it has this zxid.
    void undo(Zxid zxid) {
        while (!links_.empty() && links_.back().change.zxid == zxid) {
            const auto link = links_.pop_back();
            const auto chain = subtract(link.change);
            chain->second.newest = link.previous;
            if (link.previous < oldest_) drop(chain);
        }
    }
    /// The tree has the changes up to this zxid now.
    void applied(Zxid zxid) {
        for (; !links_.empty() && links_.front().change.zxid <= zxid; ++oldest_)
            if (const auto chain = subtract(links_.pop_front().change); chain->second.newest == oldest_) drop(chain);
    }

    /// What the session's changes add to its usage in the tree.
    [[nodiscard]] EphemeralUsage usage_of(SessionId session) const { return chain_of(session).usage; }
    /// Calls visit(const Change&) for the session's changes, newest first.
    void for_each_of(SessionId session, auto visit) const {
        for (auto number = chain_of(session).newest; number >= oldest_; number = links_[number - oldest_].previous)
            visit(links_[number - oldest_].change);
    }

private:
    /// Changes are numbered from 1. A number below oldest_ ends a chain.
    struct Link {
        Change change;
        std::uint64_t previous = 0;  // of the same session
    };
    struct Chain {
        EphemeralUsage usage;
        std::uint64_t newest = 0;
    };
    using Chains = boost::unordered_flat_map<SessionId, Chain>;

    [[nodiscard]] Chain chain_of(SessionId session) const {
        const auto found = chains_.find(session);
        return found == chains_.end() ? Chain{} : found->second;
    }
    Chains::iterator subtract(const Change& change) {
        const auto chain = chains_.find(change.session);
        ZABD_ASSERT(chain != chains_.end());
        chain->second.usage += -change.usage;
        return chain;
    }
    void drop(Chains::iterator chain) {
        ZABD_ASSERT(chain->second.usage == EphemeralUsage{});
        chains_.erase(chain);
    }

    Ring<Link> links_;
    std::uint64_t oldest_ = 1;  // the number of the first link
    Chains chains_;             // only sessions that have a link
};

class Overlay {
public:
    /// `state` must outlive the overlay.
    explicit Overlay(const State& state) : state_(state) {}
    Overlay(const Overlay&) = delete;
    Overlay& operator=(const Overlay&) = delete;

    /// nullopt if the node will not exist.
    [[nodiscard]] std::optional<PendingNode> find(const HashedPath& path) const;
    /// find(path) will be called soon.
    void prefetch(const HashedPath& path) const { index_.prefetch(path.hash); }
    /// Valid until the next change of the overlay or the state.
    [[nodiscard]] const wire::AclList& acl_of(const PendingNode& node) const;

    /// The paths of a node that will exist and of all below it, in descending order, so children precede their parent.
    /// nullopt: they are more than `nodes_max`, or the budget is exceeded. Nodes that proposals in flight delete count
    /// against it too, and so does a search for those that they create.
    [[nodiscard]] std::optional<std::vector<std::string>> subtree(std::string_view path, std::size_t nodes_max,
                                                                  SubtreeBudget& budget) const;

    /// Begins the changes of one transaction, which commit() or rollback() ends. Zxids must rise.
    void begin(Zxid zxid);
    /// Adds `node`, and counts one more child in `parent`: what find() has returned, with its new count of creations.
    void create(const HashedPath& path, PendingNode&& node, const HashedPath& parent_path, PendingNode&& parent);
    /// Replaces a node that find() has just returned. Its owner stays the same.
    void change(const HashedPath& path, PendingNode&& node) { put(path, std::move(node)); }
    /// Removes `node`, which find() has returned, and counts one child less in its parent.
    void remove(const HashedPath& path, PendingNode&& node);
    /// See PendingUsage.
    void add_usage(std::string_view quota, QuotaDelta delta) { usage_.add(zxid_open_, quota, delta); }
    void commit();
    void rollback();

    /// The transaction has been applied to the tree. Nodes that no later proposal changes are read from the tree again.
    void applied(Zxid zxid);
    void clear();
    /// Number of paths that may differ from the tree.
    [[nodiscard]] std::size_t size() const { return index_.size(); }

    /// Ephemerals that the session will own, sorted by path.
    [[nodiscard]] std::vector<std::string> ephemerals_of(SessionId session) const;
    /// The number of ephemerals that the session will own, and the bytes of their paths. O(1).
    [[nodiscard]] EphemeralUsage ephemeral_usage_of(SessionId session) const;
    [[nodiscard]] QuotaDelta usage_in_flight(std::string_view quota) const { return usage_.of(quota); }

private:
    struct Change {
        Zxid zxid;  // the last transaction that changed it
        PendingNode node;
    };
    /// Does not move until it is erased. Then its slot, and the memory of its path, are reused.
    struct alignas(64) Entry {
        std::string path;
        std::uint32_t hash = 0;
        Change change;
    };

    [[nodiscard]] Slot slot_of(const HashedPath& path) const;
    Slot add(const HashedPath& path);
    Slot put(const HashedPath& path, PendingNode&& node);
    /// The entry's node comes (1) or goes (-1).
    void account(Slot slot, int sign);
    void erase(Slot slot);
    void prefetch_entry(Slot slot) const;

    const State& state_;
    StableArray<Entry> entries_;
    std::vector<Slot> free_;
    PathIndex index_;                        // of entries_
    Ring<std::pair<Zxid, Slot>> in_flight_;  // oldest first, for applied()
    PendingEphemerals ephemerals_;
    PendingUsage usage_;

    // Of the transaction that has begun and not ended.
    Zxid zxid_open_;
    std::vector<Slot> changed_;
    std::vector<std::pair<Slot, Change>> replaced_;  // the changed entries that are not new, as they were
};

}  // namespace zabd::znode
