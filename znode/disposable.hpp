// Recognises the disposable nodes (wire/disposable.hpp) in a tree.
#pragma once

#include "wire/disposable.hpp"
#include "znode/node.hpp"
#include "znode/owner.hpp"

namespace zabd::znode {

/// Its ACL may have been written since.
[[nodiscard]] inline bool is_disposable(const Node& node) {
    return wire::has_disposable_mark(node.version(), node.czxid, node.mzxid(), node.data.size()) &&
           node.owner() == kPersistentOwner;
}

}  // namespace zabd::znode
