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

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace zabd::storage {

/// Of its name and data.
[[nodiscard]] std::uint64_t content_bytes(const NodeImage& image);

class PendingNodes {
public:
    /// Nodes with id `next_new` or higher are not in the checkpoint. If such a node is deleted, nothing is kept of it.
    explicit PendingNodes(NodeId next_new) : next_new_(next_new) {}

    void add(NodeImage image);
    /// The last image of each node, in ascending order of ids. Valid until the next add().
    [[nodiscard]] std::vector<const NodeImage*> folded();

    /// Approximate memory, including images that fold() has not merged yet.
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
    static constexpr std::size_t kPerBlock = 512;
    static constexpr std::size_t kFoldMin = 64 << 10;
    static constexpr std::size_t kLatest = 1024;

    struct Entry {
        NodeId id = NodeId::kNone;
        NodeImage* image = nullptr;
    };

    NodeImage* keep(NodeImage image);
    void fold();
    void drop_superseded();
    void compact();

    NodeId next_new_;
    std::vector<std::vector<NodeImage>> blocks_;  // never grow beyond their reserved size, so images do not move
    std::vector<Entry> entries_;                  // sorted and unique up to sorted_, then in order of arrival
    std::size_t sorted_ = 0;
    std::size_t kept_ = 0;  // images in blocks_, superseded ones included
    std::array<Entry, kLatest> latest_{};
    std::uint64_t bytes_ = 0;
};

}  // namespace zabd::storage
