// After-images that wait for the checkpoint. Only the last image of each node, session and ACL list is kept.
//
// Effects   none.
#pragma once

#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "storage/checkpoint/packed_node.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace zabd::storage {

/// After-images of nodes that wait for the checkpoint.
///
/// With a million nodes, a table that is searched for each image costs several cache misses. So images are stored in
/// the order in which they arrive, and merged by sorting from time to time. A small table of the latest images merges
/// at once what changes all the time: the parent of nodes being created, a lock, a counter. The core sends one image of
/// such a node for each of its short intervals (znode/changed_nodes.hpp), so without the table all their data would
/// stay in memory until the next sort.
///
/// Effects   none.
class PendingNodes {
public:
    /// Nodes with id `next_new` or higher are not in the checkpoint. If such a node is deleted, nothing is kept of it.
    explicit PendingNodes(NodeId next_new) : next_new_(next_new) {}

    void add(PackedNode image);
    /// The last image of each node, in ascending order of ids. Valid until the next add().
    [[nodiscard]] const std::deque<PackedNode>& folded();

    /// Approximate memory, including images that fold() has not merged yet.
    [[nodiscard]] std::uint64_t bytes() const;

private:
    static constexpr std::size_t kFoldMin = 64 << 10;
    static constexpr std::size_t kLatest = 1024;

    struct Place {
        NodeId id = NodeId::kNone;
        std::size_t index = 0;  // in images_
    };

    void supersede(PackedNode& older, PackedNode&& newer);
    void fold();
    void drop_superseded();

    NodeId next_new_;
    std::deque<PackedNode> images_;  // sorted and unique up to sorted_, then in order of arrival
    std::size_t sorted_ = 0;
    std::array<Place, kLatest> latest_{};
    std::uint64_t heap_bytes_ = 0;
};

/// What is written to the checkpoint in one step: everything that changed up to `zxid` and is not in it yet. There is
/// one image of each node, session and ACL list. Each kind is sorted in ascending order, which suits a B-tree: by node
/// id, by session id read as unsigned, by ACL id.
struct CheckpointBatch {
    Zxid zxid;
    std::uint64_t digest = 0;  // of the tree at zxid
    NodeId next_node{};        // lower ids have been used
    const std::deque<PackedNode>& nodes;
    std::span<const SessionImage> sessions;
    std::span<const AclImage> acls;

    [[nodiscard]] std::size_t size() const { return nodes.size() + sessions.size() + acls.size(); }
};

class PendingImages {
public:
    /// `before` is the zxid of the checkpoint.
    explicit PendingImages(Zxid before) : PendingImages(before, kUnknown) {}

    void add(StateImages images);
    /// Everything that waits. Valid until the next add().
    [[nodiscard]] CheckpointBatch batch();
    /// Moves everything that waits to the returned object; later images are added to this one. The returned images must
    /// be written to the checkpoint first.
    [[nodiscard]] PendingImages split();

    /// Nothing was added since the construction or the last split().
    [[nodiscard]] bool empty() const { return !added_; }
    [[nodiscard]] std::uint64_t transactions() const { return transactions_; }
    [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }
    [[nodiscard]] std::uint64_t bytes() const { return nodes_.bytes() + bytes_; }  // approximate memory
    [[nodiscard]] Zxid zxid() const { return zxid_; }

private:
    /// Nodes with ids from `next_node_before` on are not in the checkpoint.
    PendingImages(Zxid before, NodeId next_node_before) : zxid_(before), nodes_(next_node_before) {}
    static constexpr NodeId kUnknown{~std::uint64_t{0}};

    void add_session(const SessionImage& image);
    void add_acl(AclImage image);

    Zxid zxid_;
    std::uint64_t digest_ = 0;
    NodeId next_node_{};
    PendingNodes nodes_;
    std::map<std::uint64_t, std::optional<std::int32_t>> sessions_;
    std::map<AclId, std::optional<std::string>> acls_;

    bool added_ = false;
    std::uint64_t transactions_ = 0;
    std::uint64_t log_bytes_ = 0;
    std::uint64_t bytes_ = 0;  // of sessions and ACL lists

    // The lists to which batch() refers.
    std::vector<SessionImage> sessions_in_order_;
    std::vector<AclImage> acls_in_order_;
};

/// The approximate memory of `images`, in which all bounds are measured.
[[nodiscard]] std::uint64_t memory_bytes(const StateImages& images);

}  // namespace zabd::storage
