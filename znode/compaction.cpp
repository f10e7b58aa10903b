#include "znode/compaction.hpp"

#include "base/assert.hpp"

#include <utility>

namespace zabd::znode {

namespace {

constexpr std::size_t kSlotsPerNode = 32;     // so many free slots are passed in the time that one node takes
constexpr std::size_t kBytesPerSlot = 64;     // so many bytes are copied in the time of one slot
constexpr std::size_t kPathBytesPerSlot = 4;  // a path may have a level for every two bytes
/// Larger data have pages of their own, which return to the system when they are freed.
constexpr std::size_t kReallocatedBytesMax = 16 << 10;

}  // namespace

bool Compaction::advance(NodeStore& store, Inventory& inventory, std::size_t nodes) {
    if (!std::exchange(running_, true)) {
        store.first_free_ = kNoSlot;
        store.unlinked_from_ = 0;
    }
    for (std::size_t effort = 0; effort < nodes * kSlotsPerNode;) {
        if (store.unlinked_from_ != kNoSlot) {
            effort += pass_one_slot(store, inventory);
        } else if (store.index_.shrink()) {
            effort += kSlotsPerNode / 4;
        } else {
            running_ = false;
            break;
        }
    }
    return !running_;
}

std::size_t Compaction::pass_one_slot(NodeStore& store, Inventory& inventory) {
    const Slot slot = store.unlinked_from_;
    if (slot == store.nodes_.size()) {
        store.unlinked_from_ = kNoSlot;
        return 1;
    }
    if (store.at(slot).id != NodeId::kNone) {
        ++store.unlinked_from_;
        return reallocate(store, inventory, slot);
    }
    const auto last = static_cast<Slot>(store.nodes_.size() - 1);
    const auto effort = store.at(last).id == NodeId::kNone ? 1 : move(store, inventory, last, slot);
    store.nodes_.shrink();
    store.descendants_.shrink();
    return effort;
}

std::size_t Compaction::move(NodeStore& store, Inventory& inventory, Slot from, Slot to) {
    Node& old = store.at(from);
    ZABD_ASSERT(old.parent != kNoSlot);  // the root has the first slot
    ZABD_ASSERT(!old.changed_);
    ZABD_ASSERT(to < from);
    ZABD_ASSERT(store.at(to).id == NodeId::kNone);
    const auto path = store.path_of(old);
    inventory.remove(old, path);

    Node& node = store.at(to);
    node.data = std::move(old.data);
    node.id = old.id;
    node.czxid = old.czxid;
    node.parent = old.parent;
    node.next_sibling = old.next_sibling;
    node.previous_sibling = old.previous_sibling;
    node.acl = old.acl;
    node.node_name = std::move(old.node_name);
    if (old.plain()) {
        node.ctime_ms_ = old.ctime_ms_;
    } else {
        node.add_details(*old.details_);
    }
    store.descendants_[to] = store.descendants_[from];
    relink(store, from, to);

    const auto hash = HashedPath(path).hash;
    store.index_.remove(hash, from);
    store.index_.add(hash, to);
    inventory.add(node, to, path);
    return kSlotsPerNode + node.child_count() + path.size() / kPathBytesPerSlot;
}

/// Points all links to the node's old slot at the new one.
void Compaction::relink(NodeStore& store, Slot from, Slot to) {
    const Node& node = store.at(to);
    auto& first = store.at(node.parent).details_->first_child;
    if (first == from) {
        first = to;
    } else {
        store.at(node.previous_sibling).next_sibling = to;
    }
    store.at(node.next_sibling != kNoSlot ? node.next_sibling : first).previous_sibling = to;
    for (Slot child = node.first_child(); child != kNoSlot; child = store.at(child).next_sibling)
        store.at(child).parent = to;
}

std::size_t Compaction::reallocate(NodeStore& store, Inventory& inventory, Slot slot) {
    Node& node = store.at(slot);
    if (node.node_name.heap_bytes() != 0) node.node_name = NodeName(node.name());
    if (!node.plain()) delete std::exchange(node.details_, new NodeDetails(*node.details_));
    auto effort = kSlotsPerNode / 2;
    if (node.owner() != 0) {  // it has an entry in a map, too
        const auto path = store.path_of(node);
        inventory.remove(node, path);
        inventory.add(node, slot, path);
        effort += path.size() / kPathBytesPerSlot;
    }
    if (node.data.size() == 0 || node.data.size() > kReallocatedBytesMax) return effort;
    node.data = Bytes::copy_of(node.data.view());
    return effort + node.data.size() / kBytesPerSlot;
}

}  // namespace zabd::znode
