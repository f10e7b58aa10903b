#include "core/feeds/snapshot_walk.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace zabd::core {
namespace {

using wire::BatchStatus;

constexpr std::size_t kRunBytes = 4 << 10;
constexpr std::size_t kSortedRunBytes = 8 << 20;
constexpr std::size_t kChildBytes = 48;  // besides its name
constexpr std::size_t kStepsPerPage = 4096;

bool permits(const SnapshotWalk::Page& page, const wire::AclList* acl, std::int32_t wanted = wire::kRead) {
    return !acl || !page.core.options.prepare.check_acls || page.permissions.allow(*acl, wanted);
}

znode::Standing standing_of(const SnapshotWalk::Page& page, std::string_view path) {
    return page.core.machine().state().tenants.standing_at(path, page.permissions);
}

const wire::AclList* acl_of(const znode::Node& node, const znode::State& state) {
    return node.acl == AclId::kOpen ? nullptr : &state.acls.list(node.acl);
}

void append_name(std::string& path, std::string_view name) {
    path.append(path == znode::kRootPath ? "" : "/").append(name);
}

/// Whether the caller may still read the nodes that the walk is below, as far as they exist.
bool permits_all(const SnapshotWalk::Page& page, std::string_view path, const auto& levels) {
    const auto& state = page.core.machine().state();
    if (!state.tree.find(path)) path = state.tree.existing_ancestor(path);
    if (path.empty()) path = znode::kRootPath;
    const auto* node = state.tree.find(path);
    for (const auto& level : levels | std::views::reverse) {
        if (level.path_size > path.size()) continue;
        if (node->id == level.id && !permits(page, acl_of(*node, state))) return false;
        if (node->parent != znode::kNoSlot) node = &state.tree.at(node->parent);
    }
    return true;
}

}  // namespace

auto SnapshotWalk::comes_later() const {
    return [sorted = scope_.sorted](const Child& one, const Child& other) {
        return sorted ? one.name > other.name : one.id > other.id;
    };
}

BatchStatus SnapshotWalk::write(const Page& page) {
    const auto& state = page.core.machine().state();
    const auto begin = page.entries.size();
    if (!standing_of(page, root_).allows()) return BatchStatus::kNoAuth;
    if (state.tenants.changed_at() > position_.zxid && state.tenants.settled_at(root_) > position_.zxid)
        return BatchStatus::kInterrupted;
    if (!levels_.empty() && !permits_all(page, std::string_view(path_).substr(0, levels_.back().path_size), levels_))
        return BatchStatus::kInterrupted;
    if (const auto* root = std::exchange(begun_, true) ? nullptr : state.tree.find(root_)) {
        ZABD_ASSERT(position_.zxid == page.core.zxid_applied());
        if (!permits(page, acl_of(*root, state)) || !visit(page, nullptr, root->id)) return BatchStatus::kNoAuth;
    }
    for (std::size_t steps = 0; !levels_.empty(); ++steps) {
        auto& level = levels_.back();
        path_.resize(level.path_size);
        if (level.run.empty() && level.exhausted) {
            levels_.pop_back();
        } else if (steps >= kStepsPerPage || page.entries.size() - begin >= page.bytes_max) {
            return BatchStatus::kMore;
        } else if (level.run.empty()) {
            collect(page, level);
        } else {
            std::ranges::pop_heap(level.run, comes_later());
            auto child = std::move(level.run.back());
            level.run.pop_back();
            append_name(path_, child.name);
            if (!visit(page, page.former.find(level.id, child.id, position_.zxid), child.id))
                return BatchStatus::kInterrupted;
            if (page.room && page.room->bytes_wanted != 0) {
                level.run.push_back(std::move(child));
                std::ranges::push_heap(level.run, comes_later());
                return BatchStatus::kMore;
            }
            run_bytes_ -= kChildBytes + child.name.size();
        }
    }
    return BatchStatus::kComplete;
}

bool SnapshotWalk::visit(const Page& page, const FormerNode* former, NodeId id) {
    const auto& state = page.core.machine().state();
    page.core.work.add(Work::kItem);
    const auto* live = state.tree.find(path_);
    if (live && live->id != id) live = nullptr;
    ZABD_ASSERT(live || former);
    const auto* acl = former ? former->acl.get() : acl_of(*live, state);
    const auto standing = standing_of(page, path_);
    wire::SubtreeNode node{wire::relative_path(root_, path_), standing.allows() && permits(page, acl)};
    if (node.readable) {
        const auto* acl_now = live ? acl_of(*live, state) : acl;
        if (!permits(page, acl_now)) return false;
        node.stat = former ? former->stat : znode::stat_of(*live);
        node.owner = former ? former->owner : live->owner();
        if (scope_.values) node.data = (former ? former->data : live->data).nullable_view();
        if (scope_.acls) node.acl = acl ? *acl : state.acls.list(AclId::kOpen);
        if (scope_.acls && !(standing.allows(wire::kAdmin) && permits(page, acl, wire::kAdmin) &&
                             permits(page, acl_now, wire::kAdmin)))
            node.acl = znode::redacted(node.acl);
    }
    const auto bytes = sizeof node + node.path.size() + node.data.value_or("").size();
    if (page.room && !levels_.empty() && page.entries.size() + bytes > page.room->bytes_max) {
        page.room->bytes_wanted = bytes;
        return true;
    }
    wire::Encoder out(page.entries);
    wire::encode(out, node);
    const bool deeper = scope_.depth == wire::Depth::kAll || levels_.size() < std::to_underlying(scope_.depth);
    if (deeper && node.stat.num_children != 0) levels_.push_back({id, path_.size()});
    return true;
}

const znode::Node* SnapshotWalk::first_uncollected(const Page& page, const Level& level) const {
    const auto& tree = page.core.machine().state().tree;
    const auto* parent = tree.find(path_);
    if (!parent || parent->id != level.id) return nullptr;
    auto slot = parent->first_child();
    if (level.last_live.id != NodeId::kNone) {
        auto path = path_;
        append_name(path, level.last_live.name);
        if (const auto* last = tree.find(path); last && last->id == level.last_live.id) slot = last->next_sibling;
    }
    for (; slot != znode::kNoSlot && tree.at(slot).id <= level.collected; slot = tree.at(slot).next_sibling)
        page.core.work.add(1);
    return slot == znode::kNoSlot ? nullptr : &tree.at(slot);
}

void SnapshotWalk::collect(const Page& page, Level& level) {
    const auto& tree = page.core.machine().state().tree;
    const auto* live = first_uncollected(page, level);
    const znode::Node* last_live = nullptr;
    auto saved = page.former.next_child(level.id, level.collected);
    for (std::size_t bytes = 0; bytes < (scope_.sorted ? kSortedRunBytes : kRunBytes); bytes += kChildBytes) {
        if (live && live->czxid > position_.zxid) live = nullptr;  // and so are all after it
        level.exhausted = !live && saved == NodeId::kNone;
        if (level.exhausted) break;
        page.core.work.add(Work::kItem / 4);
        const bool in_tree = live && (saved == NodeId::kNone || live->id <= saved);
        level.collected = in_tree ? live->id : saved;
        const auto* former = in_tree ? nullptr : page.former.find(level.id, saved, position_.zxid);
        if (in_tree || (former && former->stat.czxid <= position_.zxid)) {
            const auto name = in_tree ? live->name() : std::string_view(former->name);
            level.run.push_back({level.collected, std::string(name)});
            bytes += name.size();
            run_bytes_ += kChildBytes + name.size();
        }
        if (saved == level.collected) saved = page.former.next_child(level.id, saved);
        if (!in_tree) continue;
        last_live = std::exchange(live, live->next_sibling == znode::kNoSlot ? nullptr : &tree.at(live->next_sibling));
    }
    if (last_live) level.last_live = {last_live->id, std::string(last_live->name())};
    std::ranges::make_heap(level.run, comes_later());
}

}  // namespace zabd::core
