#include "znode/restored_nodes.hpp"

#include "base/assert.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace zabd::znode {

std::optional<RestoredNodes::Place> RestoredNodes::place_of(const NodeRecord& record, const NodeStore& store) {
    if (record.id == NodeId::kRoot) {
        if (record.parent != NodeId::kNone || !record.name.empty()) return std::nullopt;
        return Place{kNoSlot, kRootPath};
    }
    if (record.name.empty() || record.name.find('/') != std::string::npos) return std::nullopt;
    if (!find_parent(record.parent, store)) return std::nullopt;
    path_.resize(parent_path_size_);
    path_ += '/';
    path_ += record.name;
    return Place{parent_, path_};
}

void RestoredNodes::add(NodeId id, Slot slot) {
    ZABD_ASSERT(slot == ids_.size());
    ZABD_ASSERT(ids_.empty() || ids_.back() < id);
    ids_.push_back(id);
}

/// Sets parent_ and its path, if the node exists and can have children.
bool RestoredNodes::find_parent(NodeId id, const NodeStore& store) {
    if (parent_ != kNoSlot && ids_[parent_] == id) return true;
    // Ids ascend from 1, so a node's slot is below its id.
    const auto end =
        ids_.begin() + static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(ids_.size(), std::to_underlying(id)));
    const auto found = end != ids_.begin() && end[-1] == id ? end - 1 : std::lower_bound(ids_.begin(), end, id);
    if (found == end || *found != id) return false;
    const auto slot = static_cast<Slot>(found - ids_.begin());
    const Node& parent = store.at(slot);
    ZABD_ASSERT(parent.id == id);
    if (kind_of(parent.owner()) == Kind::kEphemeral) return false;
    parent_ = slot;
    store.write_path(parent, path_);
    parent_path_size_ = path_.size();
    return true;
}

}  // namespace zabd::znode
