// Gives memory back after a tree has shrunk. Nothing that clients can see changes.
//
// Why       the nodes that are left lie scattered over the slots, and their data over the heap, so hardly a page of
//           either is free.
// How       one pass over the slots, in slices. The last node moves into each free slot, until the pass meets the end.
//           Each node that it passes gets a new copy of what it has on the heap, which the allocator puts close
//           together. Then the index shrinks.
// When      once the tree takes less than 3/5 of the most that it has taken since the last pass. So all passes together
//           cost no more than the deletions did.
// Contract  the tree may change between two slices. During a slice nobody may hold a pointer to a node, or a slot.
#pragma once

#include "znode/inventory.hpp"
#include "znode/node.hpp"
#include "znode/node_store.hpp"

#include <cstddef>
#include <cstdint>

namespace zabd::znode {

class Compaction {
public:
    /// No pass begins unless it would give back `gain_bytes_min`.
    explicit Compaction(std::uint64_t gain_bytes_min) : gain_bytes_min_(gain_bytes_min) {}

    /// Call it often, with the parts of the same tree each time. True: advance() has work.
    [[nodiscard]] bool due(const NodeStore& store, const Inventory& inventory);
    /// Does about as much as it takes to move so many nodes. True: the pass is over. See Tree::compact().
    bool advance(NodeStore& store, Inventory& inventory, std::size_t nodes);

private:
    /// Each returns its effort, in slots that could have been looked at instead.
    static std::size_t pass_one_slot(NodeStore& store, Inventory& inventory);
    static std::size_t move(NodeStore& store, Inventory& inventory, Slot from, Slot to);
    static std::size_t renew(NodeStore& store, Inventory& inventory, Slot slot);
    static void relink(NodeStore& store, Slot from, Slot to);

    std::uint64_t gain_bytes_min_;
    std::uint64_t memory_bytes_max_ = 0;  // since the last pass
    std::size_t nodes_max_ = 0;
    bool running_ = false;
};

}  // namespace zabd::znode
