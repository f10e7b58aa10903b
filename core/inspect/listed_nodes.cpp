#include "core/inspect/listed_nodes.hpp"

#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

std::string hidden_below(std::string_view path) {
    return std::string(path == znode::kRootPath ? "" : path) + std::string(kHiddenRest);
}

}  // namespace

std::string shown_path(const WalkContext& context, std::string_view path) {
    if (!context.check_acls || !path.starts_with('/') || path == znode::kRootPath) return std::string(path);
    const auto& tree = context.state.tree;
    const auto existing = tree.existing_ancestor(path);
    if (const auto* closed = highest_unreadable(context, *tree.find(existing)))
        return hidden_below(tree.path_of(*closed));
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
        if (test(node.name()) && !highest_unreadable(context, tree.at(node.parent)))
            found.nodes.push_back(view_of(context, node, false, false));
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
        const auto& first = tree.at(node.first_child());
        if ((fits(first) || fits(tree.at(first.previous_sibling))) && !highest_unreadable(context, node))
            found.nodes.push_back(view_of(context, node, false, false));
    }
    if (slot < store.slot_count()) found.next = slot;
    return found;
}

}  // namespace zabd::core
