#include "znode/node_store.hpp"

#include "base/assert.hpp"
#include "znode/owner.hpp"

#include <memory>
#include <utility>

namespace zabd::znode {

Slot NodeStore::find(const HashedPath& path) const {
    const auto inner = path.path == kRootPath ? std::string_view() : path.path;
    return index_.find(path.hash, [&](Slot slot) { return has_path(at(slot), inner); });
}

Slot NodeStore::add(const HashedPath& path, Slot parent, std::string_view name) {
    if (find(path) != kNoSlot) return kNoSlot;
    const Slot slot = allocate_slot();
    Node& node = at(slot);
    node.node_name = NodeName(name);
    node.parent = parent;
    index_.add(path.hash, slot);
    return slot;
}

void NodeStore::remove(const HashedPath& path, Slot slot) {
    index_.remove(path.hash, slot);
    Node& node = at(slot);
    if (const auto entry = std::exchange(descendants_[slot], 0); entry >= kMany)
        free_summaries_.push_back(entry - kMany);
    std::destroy_at(&node);
    std::construct_at(&node);
    if (slot < unlinked_from_) node.next_sibling = std::exchange(first_free_, slot);
}

void NodeStore::link(Slot slot, NodeDetails& of_parent) {
    Node& node = at(slot);
    if (of_parent.child_count++ == 0) {
        of_parent.first_child = slot;
    } else {
        node.previous_sibling = std::exchange(at(of_parent.first_child).previous_sibling, slot);
        at(node.previous_sibling).next_sibling = slot;
    }
    count_change(node.parent, NodeSums::of(node), node.name().size());
    note_child_list(node.parent, of_parent.child_count);
}

void NodeStore::unlink(Slot slot, NodeDetails& of_parent) {
    const Node& node = at(slot);
    ZABD_ASSERT(of_parent.child_count > 0);
    --of_parent.child_count;
    if (of_parent.first_child == slot) {
        of_parent.first_child = node.next_sibling;
    } else {
        at(node.previous_sibling).next_sibling = node.next_sibling;
    }
    // The first child's previous_sibling is the last child.
    const Slot next = node.next_sibling != kNoSlot ? node.next_sibling : of_parent.first_child;
    if (next != kNoSlot) at(next).previous_sibling = node.previous_sibling;
    count_change(node.parent, -NodeSums::of(node), -std::uint64_t{node.name().size()});
    note_child_list(node.parent, of_parent.child_count);
}

void NodeStore::note_child_list(Slot parent, std::uint64_t child_count) {
    if (descendants_[parent] < kMany) return;
    auto& summary = summaries_[descendants_[parent] - kMany];
    const bool is_long = child_count * sizeof(std::int32_t) + summary.child_name_bytes >= kLongListBytes;
    if (std::exchange(summary.has_long_list, is_long) == is_long) return;
    if (is_long) {
        long_lists_.insert(path_of(at(parent)));
    } else {
        long_lists_.erase(path_of(at(parent)));
    }
}

NodeSums NodeSums::of(const Node& node) {
    return {1, kind_of(node.owner()) == Kind::kEphemeral ? 1U : 0U, node.data.size()};
}

void NodeStore::note_data(const Node& node, std::size_t bytes_before) {
    if (const auto more = std::uint64_t{node.data.size()} - bytes_before)
        count_change(node.parent, {.data_bytes = more}, 0);
}

void NodeStore::count_change(Slot parent, NodeSums change, std::uint64_t name_bytes) {
    for (Slot slot = parent; slot != kNoSlot; slot = at(slot).parent, name_bytes = 0) {
        if (auto& entry = descendants_[slot]; entry >= kMany) {
            auto& summary = summaries_[entry - kMany];
            summary.below += change;
            summary.child_name_bytes += name_bytes;
        } else if (entry + change.nodes == kMany) {
            add_summary(slot);
        } else {
            entry += change.nodes;
        }
    }
}

void NodeStore::add_summary(Slot slot) {
    if (free_summaries_.empty()) {
        free_summaries_.push_back(static_cast<std::uint32_t>(summaries_.size()));
        summaries_.emplace_back();
    }
    summaries_[free_summaries_.back()] = {sums_below(at(slot)), child_name_bytes(at(slot))};
    descendants_[slot] = kMany + free_summaries_.back();
    free_summaries_.pop_back();
}

const NodeStore::Summary* NodeStore::summary_of(const Node& node) const {
    const auto entry = node.first_child() == kNoSlot ? 0 : descendants_[at(node.first_child()).parent];
    return entry < kMany ? nullptr : &summaries_[entry - kMany];
}

NodeSums NodeStore::sums_below(const Node& node) const {
    if (const auto* summary = summary_of(node)) return summary->below;
    NodeSums sums;
    for (Slot slot = node.first_child(); slot != kNoSlot; slot = at(slot).next_sibling) {
        sums += NodeSums::of(at(slot));
        sums += sums_below(at(slot));
    }
    return sums;
}

std::uint64_t NodeStore::child_name_bytes(const Node& node) const {
    if (const auto* summary = summary_of(node)) return summary->child_name_bytes;
    std::uint64_t bytes = 0;
    for (Slot slot = node.first_child(); slot != kNoSlot; slot = at(slot).next_sibling) bytes += at(slot).name().size();
    return bytes;
}

std::string NodeStore::path_of(const Node& node) const {
    if (node.parent == kNoSlot) return std::string(kRootPath);
    std::string path;
    write_path(node, path);
    return path;
}

void NodeStore::write_path(const Node& node, std::string& path) const {
    std::size_t size = 0;
    for (const Node* level = &node; level->parent != kNoSlot; level = &at(level->parent)) {
        size += 1 + level->name().size();
    }
    path.resize(size);
    for (const Node* level = &node; level->parent != kNoSlot; level = &at(level->parent)) {
        const auto name = level->name();
        size -= name.size();
        name.copy(path.data() + size, name.size());
        path[--size] = '/';
    }
}

bool NodeStore::has_path(const Node& node, std::string_view path) const {
    auto end = path.size();
    for (const Node* level = &node; level->parent != kNoSlot; level = &at(level->parent)) {
        const auto size = level->name().size();
        if (size >= end || !level->node_name.is_in(path, end - size)) return false;
        end -= size + 1;
        if (path[end] != '/') return false;
    }
    return end == 0;
}

Slot NodeStore::allocate_slot() {
    if (first_free_ != kNoSlot) return std::exchange(first_free_, std::exchange(at(first_free_).next_sibling, kNoSlot));
    ZABD_ASSERT(nodes_.size() != kNoSlot);
    descendants_.grow();
    return static_cast<Slot>(nodes_.grow());
}

void NodeStore::check_children(const Node& parent) const {
    std::uint32_t count = 0;
    NodeSums below;
    std::uint64_t name_bytes = 0;
    const Node* previous = nullptr;
    for (Slot slot = parent.first_child(); slot != kNoSlot; slot = at(slot).next_sibling) {
        const Node& child = at(slot);
        ++count;
        below += NodeSums::of(child);
        below += sums_below(child);
        name_bytes += child.name().size();
        ZABD_ASSERT(&at(child.parent) == &parent);
        ZABD_ASSERT(child.id > (previous ? previous->id : parent.id));
        ZABD_ASSERT(!previous || &at(child.previous_sibling) == previous);
        previous = &child;
    }
    ZABD_ASSERT(count == parent.child_count());
    ZABD_ASSERT(below.nodes == descendant_count(parent));
    if (const auto* summary = summary_of(parent)) {
        ZABD_ASSERT(below == summary->below);
        ZABD_ASSERT(name_bytes == summary->child_name_bytes);
    }
    ZABD_ASSERT(!previous || &at(at(parent.first_child()).previous_sibling) == previous);
}

}  // namespace zabd::znode
