// Defragments a tree's memory. Nothing that clients can see changes.
//
// Why       After deletes and changes of size, the nodes lie scattered over the slots, and their data over the heap, so
//           hardly a page of either is free.
// Use       The tree may change between two slices. During a slice nobody may hold a pointer to a node, or a slot.
//
// A compaction is one pass over the slots, in slices. The last node moves into each free slot, until the pass meets the
// end. Each node that it passes gets a new copy of what it has on the heap, which the allocator puts close together.
// Then the index shrinks.
#pragma once

#include "znode/inventory.hpp"
#include "znode/node.hpp"
#include "znode/node_store.hpp"

#include <cstddef>

namespace zabd::znode {

class Compaction {
public:
    /// Does about as much work as moving `nodes` nodes. True: the pass is complete. See Tree::compact().
    bool advance(NodeStore& store, Inventory& inventory, std::size_t nodes);

private:
    /// Each returns its cost, in units of scanning one slot.
    static std::size_t pass_one_slot(NodeStore& store, Inventory& inventory);
    static std::size_t move(NodeStore& store, Inventory& inventory, Slot from, Slot to);
    static std::size_t reallocate(NodeStore& store, Inventory& inventory, Slot slot);
    static void relink(NodeStore& store, Slot from, Slot to);

    bool running_ = false;
};

}  // namespace zabd::znode
