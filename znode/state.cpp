#include "znode/state.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <utility>

namespace zabd::znode {

State::State() : tree(acls.intern({{wire::kRead, {"world", "anyone"}}})) {}

State::State(AclTable acls_restored, Tree tree_restored)
    : acls(std::move(acls_restored)), tree(std::move(tree_restored)), tenants(tree), credentials(tree, acls) {
    ZABD_ASSERT(tree.find(kRootPath));
    tree.for_each_node([&](const Node& node) { acls.add_user(node.acl); });
    const Node* quota_root = tree.find(kQuotaPath);
    if (!quota_root) return;
    tree.for_each_in_subtree(*quota_root, [&](const Node& node) {
        const auto path = tree.path_of(node);
        const auto quota = quota_node(path);
        if (quota && quota->role == QuotaNode::Role::kLimits) quotas.add(tree, quota->quota_path);
    });
}

StateImages State::images() const {
    StateImages images;
    images.digest = tree.digest();
    images.next_node = tree.next_id();
    images.acls = acls.images();
    const Node* root = tree.find(kRootPath);
    ZABD_ASSERT(root);
    tree.for_each_in_subtree(*root, [&](const Node& node) {
        images.nodes.push_back({.record = tree.record_of(node), .data_changed = true, .data = node.data});
    });
    std::ranges::sort(images.nodes, {}, [](const NodeImage& image) { return image.record.id; });
    return images;
}

void State::check_invariants() const {
    tree.check_invariants();
    quotas.check_invariants(tree);
    tenants.check_invariants(tree);
    credentials.check_invariants(tree, acls);
    tree.for_each_node([&](const Node& node) { ZABD_ASSERT(acls.contains(node.acl)); });
}

}  // namespace zabd::znode
