// A tree's secondary indexes and size totals: how many bytes the nodes use, and which of them are deleted
// automatically.
//
// - The indexes hold the ephemerals by session, the containers, and the TTL nodes that have no children, by deadline.
//   Another holds the nodes that have used 1% of their sequence counter or more, which takes 21 million creates.
// - The indexes keep the slots of their nodes. A node that moves to another slot is removed and added again.
//
// Use       The tree adds each node once, and removes it with the values that it has then. While a node is in here, the
//           tree reports each change of its data and its counter, and its new details. A deadline depends on the node's
//           mtime and children, so the tree removes the deadline before it changes these, and adds it afterwards.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "znode/ephemerals.hpp"
#include "znode/node.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

namespace zabd::znode {

/// A node's memory besides name and data (its slot and index entry), and the extra for a node that is not persistent.
inline constexpr std::size_t kNodeBytes = sizeof(Node) + 20;
inline constexpr std::size_t kOwnedNodeBytes = 64;

/// The average heap usage of a name or of data of this size.
[[nodiscard]] constexpr std::uint64_t heap_bytes(std::uint64_t bytes) {
    return bytes == 0 ? 0 : 16 + bytes + bytes / 8;
}

/// What a create needs at most, without an ACL of its own.
[[nodiscard]] constexpr std::uint64_t new_node_bytes(std::uint64_t name_bytes, std::uint64_t data_bytes) {
    return kNodeBytes + sizeof(NodeDetails) + kOwnedNodeBytes + name_bytes + heap_bytes(data_bytes);
}

class Inventory {
public:
    void add(const Node& node, Slot slot, std::string_view path);
    void remove(const Node& node, std::string_view path);

    /// The node's data have just changed, and had `bytes_before`.
    void note_data(const Node& node, std::size_t bytes_before);
    /// The node's count of creations has just changed, and was `before`.
    void note_creations(const Node& node, Slot slot, std::int32_t before);
    /// A node is no longer plain.
    void note_details() { memory_bytes_ += sizeof(NodeDetails); }
    /// Both do nothing unless the node has a TTL and no children.
    void add_deadline(const Node& node, Slot slot);
    void remove_deadline(const Node& node);

    [[nodiscard]] const Ephemerals& ephemerals() const { return ephemerals_; }
    /// In order of creation.
    [[nodiscard]] const std::map<NodeId, Slot>& containers() const { return containers_; }
    /// The TTL nodes without children, by mtime + TTL.
    using TtlDeadlines = std::map<std::pair<WallTime, NodeId>, Slot>;
    [[nodiscard]] const TtlDeadlines& ttl_deadlines() const { return ttl_deadlines_; }
    struct SequenceUse {
        unsigned percent = 0;
        Slot slot = kNoSlot;  // kNoSlot at 0%
    };
    /// The node that has used most of its sequence counter; among equals, the youngest.
    [[nodiscard]] SequenceUse fullest_sequence() const;
    /// The size of all paths and data.
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
    [[nodiscard]] std::uint64_t memory_bytes() const { return memory_bytes_; }

    /// O(n). `recomputed` was built from scratch from the same nodes.
    void check_against(const Inventory& recomputed) const;

private:
    void add_sequence(const Node& node, Slot slot);

    Ephemerals ephemerals_;
    std::map<NodeId, Slot> containers_;
    TtlDeadlines ttl_deadlines_;
    std::map<std::pair<unsigned, NodeId>, Slot> sequences_;  // by percent used
    std::uint64_t bytes_ = 0;
    std::uint64_t memory_bytes_ = 0;
};

}  // namespace zabd::znode
