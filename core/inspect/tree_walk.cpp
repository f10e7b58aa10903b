#include "core/inspect/tree_walk.hpp"

#include "base/assert.hpp"
#include "base/number.hpp"
#include "znode/node.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"
#include "znode/tree.hpp"

#include <algorithm>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

namespace zabd::core {
namespace {

using wire::ErrorCode;
using znode::kNoSlot;
using znode::Node;
using znode::Slot;
using znode::Tree;

/// Text form: "generation skip id/id/id path", with hexadecimal numbers. The ids are those of the nodes on the path,
/// from below the walk's root down to the node itself.
struct Cursor {
    std::uint64_t generation = 0;
    std::uint64_t skip = 0;  // the node's siblings up to this id have been seen
    std::vector<std::uint64_t> ids;
    std::string path;
};

std::optional<Cursor> parse(std::string_view text) {
    const auto take = [&text](char end) { return take_number_before<std::uint64_t>(end, text, 16); };
    Cursor cursor;
    const auto generation = take(' ');
    const auto skip = generation ? take(' ') : std::nullopt;
    if (!skip) return std::nullopt;
    cursor.generation = *generation;
    cursor.skip = *skip;
    while (const auto id = take('/')) cursor.ids.push_back(*id);
    const auto last = take(' ');
    if (!last || !text.starts_with('/')) return std::nullopt;
    cursor.ids.push_back(*last);
    cursor.path = text;
    return cursor;
}

void append_hex(std::string& text, std::uint64_t number, char end) {
    char digits[16];
    const auto [stopped, code] = std::to_chars(digits, digits + sizeof digits, number, 16);
    text.append(digits, stopped).push_back(end);
}

class Walker {
public:
    Walker(const WalkContext& context, const WalkQuery& query, const Node& root, const AddNode& add)
        : context_(context), tree_(context.state.tree), query_(query), root_(root), add_(add) {
        answer_.total = root.child_count();
    }

    WalkAnswer run(const std::optional<Cursor>& cursor) {
        const bool foreign = cursor && cursor->generation != context_.generation;
        if (foreign && deepest_existing(*cursor).first != cursor->ids.size())
            return {.error = ErrorCode::kBadArguments};
        bool there = cursor ? seek_after(*cursor) : descend_into(root_);
        while (there) {
            const bool seen = id_of(*node_) <= skip_;
            if (!seen) add_node();
            const bool enough = ++answer_.nodes_read >= query_.nodes_max || bytes_ >= query_.bytes_max;
            if (enough) answer_.next = cursor_text();
            // A node that is skipped was seen in an earlier slice, and so was everything below it.
            there = (query_.deep && !seen && descend_into(*node_)) || next_sibling_or_up();
            if (!there) answer_.next.clear();
            if (enough) break;
        }
        return std::move(answer_);
    }

private:
    static std::uint64_t id_of(const Node& node) { return static_cast<std::uint64_t>(node.id); }

    void add_node() {
        ZABD_ASSERT(node_ != &root_);
        skip_ = 0;
        bytes_ += add_(*node_);
    }

    bool descend_into(const Node& node) {
        if (node.first_child() == kNoSlot || !has_permission(context_, node, wire::kRead)) return false;
        node_ = &tree_.at(node.first_child());
        return true;
    }

    bool next_sibling_or_up() {
        while (node_ != &root_) {
            if (node_->next_sibling != kNoSlot) {
                node_ = &tree_.at(node_->next_sibling);
                return true;
            }
            skip_ = 0;
            ZABD_ASSERT(node_->parent != kNoSlot);
            node_ = &tree_.at(node_->parent);
        }
        return false;
    }

    [[nodiscard]] std::string cursor_text() const {
        std::string text;
        append_hex(text, context_.generation, ' ');
        append_hex(text, skip_, ' ');
        std::vector<std::uint64_t> ids;
        for (const auto* node = node_; node != &root_; node = &tree_.at(node->parent)) ids.push_back(id_of(*node));
        for (auto id = ids.rbegin(); id != ids.rend(); ++id) append_hex(text, *id, id + 1 == ids.rend() ? ' ' : '/');
        return text + tree_.path_of(*node_);
    }

    /// Moves to the first node after the cursor's. False: there is none.
    bool seek_after(const Cursor& cursor) {
        const auto [depth, node] = deepest_existing(cursor);
        const auto* closed = highest_unreadable(context_, *node, &root_);
        if (closed && closed != node) {
            node_ = closed;
            return next_sibling_or_up();
        }
        node_ = node;
        if (depth == cursor.ids.size()) {
            skip_ = cursor.skip;
            if (skip_ != 0) return next_sibling_or_up();
            return (query_.deep && descend_into(*node_)) || next_sibling_or_up();
        }
        // The next node of the cursor is gone, and so is everything below it.
        skip_ = cursor.ids[depth];
        if (depth + 1 == cursor.ids.size()) skip_ = std::max(skip_, cursor.skip);
        if (descend_into(*node_)) return true;
        skip_ = 0;
        return next_sibling_or_up();
    }

    /// How many of the cursor's nodes still exist, and the last of them. Where a node exists, so do all above it, which
    /// allows a binary search.
    std::pair<std::size_t, const Node*> deepest_existing(const Cursor& cursor) const {
        std::vector<std::size_t> ends;  // where the path of each id's node ends in cursor.path
        for (auto slash = query_.below.size() > 1 ? query_.below.size() : 0; slash < cursor.path.size();) {
            slash = std::min(cursor.path.find('/', slash + 1), cursor.path.size());
            ends.push_back(slash);
        }
        std::size_t low = 0;
        std::size_t high = std::min(ends.size(), cursor.ids.size());
        const Node* found = &root_;
        while (low < high) {
            const auto middle = (low + high + 1) / 2;
            const auto path = std::string_view(cursor.path).substr(0, ends[middle - 1]);
            const auto* node = is_admitted(context_, znode::parent_path(path)) ? tree_.find(path) : nullptr;
            if (node && id_of(*node) == cursor.ids[middle - 1]) {
                low = middle;
                found = node;
            } else {
                high = middle - 1;
            }
        }
        return {low, found};
    }

    const WalkContext& context_;
    const Tree& tree_;
    const WalkQuery& query_;
    const Node& root_;
    const AddNode& add_;
    const Node* node_ = nullptr;
    std::uint64_t skip_ = 0;
    std::size_t bytes_ = 0;
    WalkAnswer answer_;
};

/// Such a node does not even count as hidden, which would show that it exists.
bool is_foreign(const WalkContext& context, const Node& node) {
    return !context.state.tenants.empty() && !is_admitted(context, context.state.tree.path_of(node));
}

/// Those whom a tenant admits know its top, so they need not be able to list the nodes above it.
const Node* highest_hiding(const WalkContext& context, const Node& node) {
    const auto& [tree, tenants] = std::tie(context.state.tree, context.state.tenants);
    const auto* tenant = tenants.empty() ? nullptr : tenants.covering(tree.path_of(node));
    return highest_unreadable(context, node, tenant ? tree.find(znode::parent_path(tenant->subtree)) : nullptr);
}

std::string hidden_below(std::string_view path) {
    return std::string(path == znode::kRootPath ? "" : path) + std::string(kHiddenRest);
}

}  // namespace

WalkContext WalkContext::of(const Pipeline& pipeline, const Options& options, znode::Identities identities) {
    ZABD_ASSERT(pipeline.machine().is_consistent());
    return {pipeline.machine().state(), identities, options.prepare.check_acls, pipeline.machine().replacements(),
            pipeline.residence() != Residence::kInMemory};
}

bool is_admitted(const WalkContext& context, std::string_view path, std::int32_t permissions) {
    return context.state.tenants.standing_at(path, context.identities).allows(permissions);
}

bool has_permission(const WalkContext& context, const Node& node, std::int32_t permissions) {
    if (context.state.tenants.bars(context.state.tree, node, context.identities)) return false;
    if (!context.check_acls || node.acl == AclId::kOpen) return true;
    return znode::allowed(context.state.acls.list(node.acl), permissions, context.identities);
}

const Node* highest_unreadable(const WalkContext& context, const Node& node, const Node* top) {
    const Node* highest = nullptr;
    for (const auto* at = &node; at != top; at = &context.state.tree.at(at->parent)) {
        if (!has_permission(context, *at, wire::kRead)) highest = at;
        if (at->parent == kNoSlot) break;
    }
    return highest;
}

NodeView view_of(const WalkContext& context, const Node& node, bool with_data, bool with_acl) {
    NodeView view;
    view.path = context.state.tree.path_of(node);
    view.readable = has_permission(context, node, wire::kRead);
    if (with_acl && has_permission(context, node, wire::kRead | wire::kAdmin)) {
        const auto& list = context.state.acls.list(node.acl);
        const bool is_admin =
            has_permission(context, node, wire::kAdmin) && is_admitted(context, view.path, wire::kAdmin);
        view.acl = is_admin ? list : znode::redacted(list);
    }
    if (!view.readable) return view;
    view.stat = znode::stat_of(node);
    view.kind = znode::kind_of(node.owner());
    if (view.kind == znode::Kind::kTtl) view.ttl_ms = znode::ttl_of(node.owner());
    if (with_data) view.data = node.data;
    return view;
}

NodeAnswer find_node(const WalkContext& context, std::string_view path) {
    if (context.evicted) return {.error = kTreeEvicted};
    if (!znode::valid_path(path)) return {.error = ErrorCode::kBadArguments};
    if (!is_admitted(context, path)) return {.error = ErrorCode::kNoAuth, .node = {.path = std::string(path)}};
    const auto* node = context.state.tree.find(path);
    if (!node) return {.error = ErrorCode::kNoNode};
    NodeAnswer answer{.node = view_of(context, *node, true, true)};
    if (!answer.node.readable) answer.error = ErrorCode::kNoAuth;
    return answer;
}

WalkAnswer walk(const WalkContext& context, const WalkQuery& query) {
    std::vector<NodeView> nodes;
    auto answer = walk(context, query, [&](const Node& node) {
        return nodes.emplace_back(view_of(context, node, query.with_data, false)).bytes();
    });
    answer.nodes = std::move(nodes);
    return answer;
}

WalkAnswer walk(const WalkContext& context, const WalkQuery& query, const AddNode& add) {
    const auto refused = [](ErrorCode error) { return WalkAnswer{.error = error}; };
    if (context.evicted) return refused(kTreeEvicted);
    if (!znode::valid_path(query.below)) return refused(ErrorCode::kBadArguments);
    std::optional<Cursor> cursor;
    if (!query.cursor.empty()) {
        cursor = parse(query.cursor);
        const auto root_size = query.below == znode::kRootPath ? 0 : query.below.size();
        const bool ours = cursor && (cursor->generation == context.generation || context.takes_foreign_cursors) &&
                          cursor->path.size() > root_size + 1 && cursor->path.starts_with(query.below) &&
                          cursor->path[root_size] == '/';
        if (!ours) return refused(ErrorCode::kBadArguments);
    }
    if (!is_admitted(context, query.below)) return refused(ErrorCode::kNoAuth);
    const auto* root = context.state.tree.find(query.below);
    if (!root) return refused(ErrorCode::kNoNode);
    if (!has_permission(context, *root, wire::kRead)) return refused(ErrorCode::kNoAuth);
    return Walker(context, query, *root, add).run(cursor);
}

// --- nodes that are found without a walk -----------------------------------------------------------------------------

std::string shown_path(const WalkContext& context, std::string_view path) {
    if (const auto standing = context.state.tenants.standing_at(path, context.identities); !standing.allows()) {
        const auto top = path.substr(0, standing.top_size);
        auto above = shown_path(context, znode::parent_path(top));
        return above.ends_with(kHiddenRest) ? above : hidden_below(top);
    }
    if (!context.check_acls || !path.starts_with('/') || path == znode::kRootPath) return std::string(path);
    const auto& tree = context.state.tree;
    const auto existing = tree.existing_ancestor(path);
    const auto* ancestor = tree.find(existing);
    ZABD_ASSERT(ancestor);
    if (const auto* closed = highest_hiding(context, *ancestor)) return hidden_below(tree.path_of(*closed));
    const auto gone = path.find('/', existing.size() + 1);
    return gone != std::string_view::npos ? hidden_below(path.substr(0, gone)) : std::string(path);
}

NamedNodes<znode::Ephemerals::Key> ephemerals_named(const WalkContext& context, NameTest test,
                                                    znode::Ephemerals::Key from, std::size_t max) {
    const auto& tree = context.state.tree;
    const auto& slots = tree.ephemerals().slots();
    NamedNodes<znode::Ephemerals::Key> found;
    auto entry = slots.lower_bound(from);
    for (; entry != slots.end() && found.looked_at < max; ++entry, ++found.looked_at) {
        const auto& node = tree.at(entry->second);
        ZABD_ASSERT(node.id == entry->first.second);
        if (!test(node.name()) || is_foreign(context, node)) continue;
        if (const auto& parent = tree.at(node.parent); highest_hiding(context, parent)) {
            found.hidden.push_back(tree.path_of(parent));
        } else {
            found.nodes.push_back(view_of(context, node, false, false));
        }
    }
    if (entry != slots.end()) found.next = entry->first;
    return found;
}

NamedNodes<znode::Slot> parents_of_named(const WalkContext& context, NameTest test, znode::Slot from, std::size_t max) {
    constexpr std::size_t kSlotsPerNode = 128;  // to pass over so many leaves takes as long as to look at a node
    const auto& tree = context.state.tree;
    const auto& store = tree.store();
    const auto fits = [&](const znode::Node& child) {
        return test(child.name()) && znode::kind_of(child.owner()) != znode::Kind::kEphemeral;
    };
    NamedNodes<znode::Slot> found;
    const auto end = std::min(store.slot_count(), from + max * kSlotsPerNode);
    auto slot = from;
    for (; slot < end && found.looked_at < max; ++slot) {
        if (store.descendants(slot) == 0 || store.at(slot).id == NodeId::kNone) continue;
        ++found.looked_at;
        const auto& node = store.at(slot);
        ZABD_ASSERT(node.first_child() != kNoSlot);
        const auto& first = tree.at(node.first_child());
        if ((!fits(first) && !fits(tree.at(first.previous_sibling))) || is_foreign(context, node)) continue;
        if (highest_hiding(context, node)) {
            found.hidden.push_back(tree.path_of(node));
        } else {
            found.nodes.push_back(view_of(context, node, false, false));
        }
    }
    if (slot < store.slot_count()) found.next = slot;
    return found;
}

}  // namespace zabd::core
