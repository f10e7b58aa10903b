#include "ops/subtree/node_steps.hpp"

#include "base/assert.hpp"

namespace zabd::ops::subtree {

void add_create(Transaction& part, const ExportedNode& node) {
    ZABD_ASSERT(node.kind != znode::Kind::kEphemeral);
    client::CreateOptions options{.acl = &node.acl, .null_data = !node.data};
    if (node.kind == znode::Kind::kContainer) options.mode = client::CreateMode::kContainer;
    if (node.kind == znode::Kind::kTtl) {
        options.mode = client::CreateMode::kPersistentTtl;
        options.ttl = client::Millis(node.ttl_ms);
    }
    part.create(node.path, node.bytes(), options);
}

void add_advance(Transaction& part, const std::string& path) {
    const auto child = (path == "/" ? "" : path) + "/zabd-counter";
    part.create(child, "", {.acl = &client::open_acl()});
    part.remove(child);
}

std::int64_t creations_of(const wire::Stat& stat) {
    // The cversion is negative from 2^30 creations on, and -1 in a new root.
    return (static_cast<std::uint32_t>(stat.cversion) + static_cast<std::uint32_t>(stat.num_children)) / 2;
}

}  // namespace zabd::ops::subtree
