// After-images of nodes that wait for the checkpoint.
//
// Speed     With a million nodes, a table that is searched for each image costs several cache misses. So images are
//           stored in the order in which they arrive, and merged by sorting from time to time. A small table of the
//           latest images merges at once what changes all the time: the parent of nodes being created, a lock, a
//           counter. The core sends one image of such a node for each of its short intervals (znode/changed_nodes.hpp),
//           so without the table all their data would stay in memory until the next sort.
// Effects   none.
#pragma once

#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "storage/checkpoint/packed_node.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace zabd::storage {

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

}  // namespace zabd::storage
