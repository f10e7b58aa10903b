// Finds the parent and the path of each node while a tree is restored. A record names its parent only by id.
//
// Use       Nodes are added in order of their ids, and fill the slots of a new store from the first one on. No node is
//           removed or moved meanwhile.
// Errors    A record may come from a corrupt file, so an invalid one is refused by value.
// Bounds    One id for each node. The last parent and its path are kept, because the next node often has the same.
#pragma once

#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "znode/node.hpp"
#include "znode/node_store.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

class RestoredNodes {
public:
    void reserve(std::size_t nodes) { ids_.reserve(nodes); }

    struct Place {
        Slot parent = kNoSlot;  // kNoSlot for the root
        std::string_view path;  // valid until the next call
    };
    /// nullopt: the name is invalid, or the parent is missing or an ephemeral.
    [[nodiscard]] std::optional<Place> place_of(const NodeRecord& record, const NodeStore& store);
    /// The node is in the store now.
    void add(NodeId id, Slot slot);

private:
    [[nodiscard]] bool find_parent(NodeId id, const NodeStore& store);

    std::vector<NodeId> ids_;  // by slot, ascending
    Slot parent_ = kNoSlot;
    std::string path_;  // begins with that of the parent
    std::size_t parent_path_size_ = 0;
};

}  // namespace zabd::znode
