// The tree's memory: nodes in slots, found by path through a hash index (path_index.hpp), and linked to their
// parents and siblings.
//
// - Free slots are reused first, so a tree that shrinks and grows does not need more and more memory. Only
//   compaction.hpp gives slots back, and moves nodes for that.
// - Paths are not stored. A node with the right hash is verified by comparing names up to the root, so a hash collision
//   only costs time.
// - A node with many descendants has running sums of them. Any other has only their number, and a query walks them. So
//   the sums take next to no memory.
#pragma once

#include "znode/node.hpp"
#include "znode/path.hpp"
#include "znode/path_hash.hpp"
#include "znode/path_index.hpp"
#include "znode/stable_array.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

/// A whole path and its hash. Create it once if you look up the path more than once.
struct HashedPath {
    template <std::convertible_to<std::string_view> Text>
    [[gnu::always_inline]] HashedPath(const Text& text)
        : path(text), hash(hash_of_path(path == kRootPath ? std::string_view() : path)) {}

    std::string_view path;
    std::uint32_t hash;
};

/// Totals over a set of nodes, or a delta of them. A decrease wraps around.
struct NodeSums {
    std::uint32_t nodes = 0;
    std::uint32_t ephemerals = 0;
    std::uint64_t data_bytes = 0;

    [[nodiscard]] static NodeSums of(const Node& node);
    NodeSums& operator+=(const NodeSums& other) {
        nodes += other.nodes;
        ephemerals += other.ephemerals;
        data_bytes += other.data_bytes;
        return *this;
    }
    friend NodeSums operator-(const NodeSums& sums) { return {-sums.nodes, -sums.ephemerals, -sums.data_bytes}; }
    friend bool operator==(const NodeSums&, const NodeSums&) = default;
};

class NodeStore {
public:
    [[nodiscard]] Node& at(Slot slot) { return nodes_[slot]; }
    [[nodiscard]] const Node& at(Slot slot) const { return nodes_[slot]; }

    /// How many nodes are below the one in this slot. The store keeps the count as nodes come and go.
    [[nodiscard]] std::uint32_t descendants(Slot slot) const {
        const auto entry = descendants_[slot];
        return entry < kMany ? entry : summaries_[entry - kMany].below.nodes;
    }
    [[nodiscard]] std::size_t descendant_count(const Node& node) const {
        return node.first_child() == kNoSlot ? 0 : descendants(at(node.first_child()).parent);
    }
    /// Both look at kMany nodes at most.
    [[nodiscard]] NodeSums sums_below(const Node& node) const;
    [[nodiscard]] std::uint64_t child_name_bytes(const Node& node) const;
    /// The encoded size of the node's list of children.
    [[nodiscard]] std::uint64_t child_list_bytes(const Node& node) const {
        return node.child_count() * sizeof(std::int32_t) + child_name_bytes(node);
    }
    /// Three quarters of what a Java client reads by default.
    static constexpr std::uint64_t kLongListBytes = 768 << 10;
    /// The paths of the nodes whose list of children has kLongListBytes or more, and that have at least kMany
    /// descendants.
    [[nodiscard]] const std::set<std::string>& long_lists() const { return long_lists_; }
    [[nodiscard]] std::string path_of(const Node& node) const;
    /// Like path_of(), but writes into `path`, and the root's path is "".
    void write_path(const Node& node, std::string& path) const;

    /// kNoSlot if there is no such node.
    [[nodiscard]] Slot find(const HashedPath& path) const;
    /// Adds a node with only name and parent set. `path` is the parent's path and `name`. kNoSlot if the node exists.
    Slot add(const HashedPath& path, Slot parent, std::string_view name);
    void remove(const HashedPath& path, Slot slot);
    /// Makes an added node its parent's last child. It has its data and its owner by now.
    void link(Slot slot, NodeDetails& of_parent);
    /// Takes a node out of its parent's children, before it is removed.
    void unlink(Slot slot, NodeDetails& of_parent);
    /// The node's data have just changed, and had `bytes_before`.
    void note_data(const Node& node, std::size_t bytes_before);
    /// find(path) will be called soon.
    void prefetch(const HashedPath& path) const { index_.prefetch(path.hash); }
    /// Some node whose path has this hash, or nullptr. Reads no node.
    [[nodiscard]] const Node* guess(std::uint32_t hash) const {
        const Slot slot = index_.find(hash, [](Slot) { return true; });
        return slot == kNoSlot ? nullptr : &at(slot);
    }
    void reserve(std::size_t nodes) { index_.reserve(nodes); }

    void for_each(auto visit) const {
        for (Slot slot = 0; slot < nodes_.size(); ++slot)
            if (const auto& node = at(slot); node.id != NodeId::kNone) visit(node);
    }
    [[nodiscard]] std::size_t size() const { return index_.size(); }
    /// Includes the free slots.
    [[nodiscard]] std::size_t slot_count() const { return nodes_.size(); }

    /// O(children): checks their links, their order and the counts.
    void check_children(const Node& parent) const;

private:
    friend class Compaction;

    static constexpr std::uint32_t kMany = 64;
    struct Summary {
        NodeSums below;
        std::uint64_t child_name_bytes = 0;
        bool has_long_list = false;
    };

    /// nullptr: the node has few descendants.
    [[nodiscard]] const Summary* summary_of(const Node& node) const;
    void add_summary(Slot slot);
    /// Updates the sums after a change among the children of `parent`, whose links are already up to date.
    void count_change(Slot parent, NodeSums change, std::uint64_t name_bytes);
    void note_child_list(Slot parent, std::uint64_t child_count);
    [[nodiscard]] bool has_path(const Node& node, std::string_view path) const;
    Slot allocate_slot();

    StableArray<Node> nodes_;
    /// The number of descendants by slot, because Node has no space for it. From kMany on, the value is kMany plus an
    /// index into summaries_.
    StableArray<std::uint32_t> descendants_;
    std::vector<Summary> summaries_;
    std::vector<std::uint32_t> free_summaries_;
    std::set<std::string> long_lists_;  // paths, because a compaction changes slots
    PathIndex index_;
    Slot first_free_ = kNoSlot;  // linked by next_sibling
    /// During a compaction: free slots from here on are not linked, because it fills or removes them.
    Slot unlinked_from_ = kNoSlot;
};

}  // namespace zabd::znode
