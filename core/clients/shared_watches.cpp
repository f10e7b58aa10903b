#include "core/clients/shared_watches.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <memory>
#include <utility>

namespace zabd::core {

void SharedWatches::on(const SetSharedWatch& watch) {
    if (watch.scope == WatchScope::kNone) {
        scopes_.erase(std::string(watch.path));
    } else {
        scopes_[std::string(watch.path)] = watch.scope;
    }
}

void SharedWatches::skipped(Outputs& out) const {
    if (!scopes_.empty()) out.items.emplace_back(SharedWatchFired{});
}

void SharedWatches::fire_all(const Applied& applied, Outputs& out) const {
    using enum NodeEvent::Type;
    using wire::EventType;
    if (!applied.exact) return skipped(out);
    const auto& changes = core_.machine().changes();
    if (applied.header.type == wire::OpCode::kSetAcl)
        return fire({kAcl, core_.machine().state().tree.path_of(*changes.nodes.at(0).node)}, out);
    for (std::size_t i = 0; i < changes.triggers.size(); ++i) {
        const auto& [type, path, acl] = changes.triggers[i];
        if (type == EventType::kNodeCreated || type == EventType::kNodeDeleted) {
            const auto& of_parent = changes.triggers.at(i + 1);  // the parent itself may be gone by now
            ZABD_ASSERT(of_parent.type == EventType::kNodeChildrenChanged);
            fire({type == EventType::kNodeCreated ? kCreated : kDeleted, path, AclId::kOpen, of_parent.acl}, out);
        } else {
            fire({type == EventType::kNodeDataChanged ? kData : kChildren, path, acl}, out);
        }
    }
}

void SharedWatches::fire(Change change, Outputs& out) const {
    const auto emit = [&](bool of_child, AclId parent_acl) {
        core_.work.add(Work::kItem + Work::of_bytes(change.path.size()));
        NodeEvent event{change.type, std::string(change.path), of_child, restriction(change.acl),
                        restriction(parent_acl)};
        out.items.emplace_back(SharedWatchFired{std::make_shared<NodeEvent>(std::move(event))});
    };
    if (scopes_.contains(change.path)) emit(false, AclId::kOpen);
    if (change.path == znode::kRootPath) return;
    const auto above = scopes_.find(znode::parent_path(change.path));
    if (above == scopes_.end() || above->second != WatchScope::kNodeAndChildren) return;
    if (change.parent_acl) return emit(true, *change.parent_acl);
    const auto& tree = core_.machine().state().tree;
    if (const auto* node = tree.find(change.path)) emit(true, tree.at(node->parent).acl);
}

znode::SharedAcl SharedWatches::restriction(AclId acl) const {
    return core_.options.prepare.check_acls && acl != AclId::kOpen ? core_.machine().state().acls.share(acl) : nullptr;
}

}  // namespace zabd::core
