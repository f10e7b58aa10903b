// The tree of znodes: lookup by path, children, stats, ephemerals by session, and the digest.
//
// - Nodes are in a NodeStore and refer to each other by 32-bit slots. Paths are not stored: a node is found by the hash
//   of its path and verified by comparing names up to the root. Children are in order of creation.
// - The NodeStore has the nodes and their links, and the Inventory their sizes and indexes. The tree gives the nodes
//   their ids and stats, and keeps both parts and the digest in step.
// - Only znode/apply and recovery change the tree. Each change updates the digest.
// - The digest is the sum, mod 2^64, of the digests of all nodes (digest.hpp).
//
// Errors    none: callers check first. A missing parent, for example, is a broken invariant.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "znode/compaction.hpp"
#include "znode/ephemerals.hpp"
#include "znode/inventory.hpp"
#include "znode/node.hpp"
#include "znode/node_store.hpp"
#include "znode/restored_nodes.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

class Tree {
public:
    /// A new tree: /, /zookeeper, /zookeeper/quota, /zookeeper/config.
    /// `config_acl` is the ACL of /zookeeper/config (world may read).
    explicit Tree(AclId config_acl);
    /// Without any node, for restore().
    static Tree empty();

    /// "" and "/" are the root. nullptr: no such node. The pointer is valid until the node is removed, or
    /// moved by a compaction.
    [[nodiscard]] const Node* find(const HashedPath& path) const;
    /// The path of the deepest node above an absolute `path` that exists, as a part of `path`. The root's is "".
    [[nodiscard]] std::string_view existing_ancestor(std::string_view path) const;
    /// find(path) will be called soon.
    void prefetch(const HashedPath& path) const { store_.prefetch(path); }
    [[nodiscard]] const NodeStore& store() const { return store_; }
    [[nodiscard]] const Node& at(Slot slot) const { return store_.at(slot); }
    [[nodiscard]] std::string path_of(const Node& node) const { return store_.path_of(node); }
    /// In order of creation.
    void for_each_child(const Node& node, const std::function<void(const Node&)>& visit) const;
    /// The node itself, then all nodes below it, parents first.
    void for_each_in_subtree(const Node& node, const std::function<void(const Node&)>& visit) const;
    /// All nodes in the order of their memory, which is much faster.
    void for_each_node(auto visit) const { store_.for_each(visit); }
    [[nodiscard]] std::size_t descendant_count(const Node& node) const { return store_.descendant_count(node); }
    /// The sums over the node and all below it, in O(1). Zeros if there is no such node.
    [[nodiscard]] NodeSums sums_at(std::string_view path) const;
    [[nodiscard]] const Inventory& inventory() const { return inventory_; }
    [[nodiscard]] const Ephemerals& ephemerals() const { return inventory_.ephemerals(); }
    /// Paths of the session's ephemerals, in order of creation. The list ends when it has `max` paths or `bytes_max`.
    [[nodiscard]] std::vector<std::string> ephemerals_of(SessionId session, std::size_t max = SIZE_MAX,
                                                         std::size_t bytes_max = SIZE_MAX) const;
    void for_each_ephemeral_owner(const std::function<void(SessionId)>& visit) const;

    [[nodiscard]] std::size_t node_count() const { return store_.size(); }
    [[nodiscard]] std::size_t ephemeral_count() const { return ephemerals().slots().size(); }
    [[nodiscard]] std::size_t ephemeral_count_of(SessionId session) const;
    /// Bytes of all paths and data; the root's path is "/".
    [[nodiscard]] std::uint64_t approximate_bytes() const { return inventory_.bytes(); }
    /// The nodes' memory usage, accurate to about 20%, without free slots.
    [[nodiscard]] std::uint64_t memory_bytes() const { return inventory_.memory_bytes(); }
    [[nodiscard]] std::uint64_t digest() const { return digest_; }
    [[nodiscard]] NodeId next_id() const { return next_id_; }

    struct Creation {
        std::string_view path;
        Bytes data;
        AclId acl = AclId::kOpen;
        std::int64_t owner = 0;
        Zxid zxid;
        std::int64_t time_ms = 0;
        std::int32_t parent_creations = 0;  // the parent's count of creations, including this one
        /// The parent may already include later creations, so its count only rises, and its pzxid with it.
        /// parent_creations may then be -1: one more than the parent has (old logs do not contain the count).
        bool parent_may_be_newer = false;
        bool may_wrap = true;  // see sequence_counter.hpp
    };
    const Node& create(Creation creation);
    /// Removes a node without children. The parent's pzxid rises to `zxid`, unless it is higher already.
    void remove(std::string_view path, Zxid zxid);
    /// The node's children changed at `zxid`: its pzxid rises to that, unless it is higher already.
    const Node& raise_pzxid(std::string_view path, Zxid zxid);
    struct DataChange {
        std::string_view path;
        std::optional<std::string_view> data;
        std::int32_t version = 0;
        Zxid zxid;
        std::int64_t time_ms = 0;
    };
    const Node& set_data(const DataChange& change);
    const Node& set_acl(std::string_view path, AclId acl, std::int32_t aversion);
    /// For the usage text of a quota: changes the data and no field of the stat.
    const Node& refresh_data(std::string_view path, std::string_view data);
    /// Advances a compaction, which moves nodes. True: its pass is over.
    bool compact(Compaction& compaction, std::size_t nodes) { return compaction.advance(store_, inventory_, nodes); }

    /// Recovery, optional: so many nodes will follow.
    void expect_restored(std::size_t nodes);
    /// Recovery: adds a node. Call it in order of ids; the parent must exist. False if the node is inconsistent with
    /// the tree (corruption).
    [[nodiscard]] bool restore(const NodeRecord& record, Bytes data);
    /// Recovery: all ids below `next` have been used.
    void restore_next_id(NodeId next);

    /// The node as it is now, without its data.
    [[nodiscard]] NodeRecord record_of(const Node& node) const;

    /// O(n): checks links, and computes counts, ephemerals and the digest again. For tests and the simulator.
    void check_invariants() const;

private:
    Tree() = default;

    [[nodiscard]] Slot slot_of(const HashedPath& path) const { return store_.find(path); }
    [[nodiscard]] Node& existing(std::string_view path);
    /// The node is not plain afterwards.
    NodeDetails& details_of(Node& node, std::string_view path);
    void set_digest(NodeDetails& details, std::uint32_t digest);

    struct NewNode {
        NodeId id;
        Zxid czxid;
        AclId acl;
        NodeDetails details;
        Bytes data;
    };
    /// Adds a node as its parent's last child, and to the digest and the inventory. kNoSlot if the node exists.
    Slot add(const HashedPath& path, Slot parent, NewNode&& values);
    /// Changes a node's stat, and updates the digest.
    template <class Change>
    void update(Node& node, std::string_view path, Change change);

    NodeStore store_;
    Inventory inventory_;
    std::uint64_t digest_ = 0;
    NodeId next_id_ = NodeId::kRoot;
    RestoredNodes restored_;  // until restore_next_id()
};

}  // namespace zabd::znode
