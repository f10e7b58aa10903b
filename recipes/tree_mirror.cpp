#include "recipes/tree_mirror.hpp"

#include "recipes/paths.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

namespace zabd::recipes {

using client::NodeData;

namespace {

/// The common prefix of all paths below this one.
std::string prefix_below(std::string_view path) { return child_of(path, ""); }

/// A string that sorts directly after all paths with this prefix, which must end with a slash.
std::string end_of(std::string prefix) {
    ++prefix.back();
    return prefix;
}

// The times count too, because a restored ensemble may repeat a zxid.
bool is_same_node(const client::Stat& one, const client::Stat& other) {
    return one.czxid == other.czxid && one.ctime == other.ctime;
}

bool has_same_data(const client::Stat& one, const client::Stat& other) {
    return one.mzxid == other.mzxid && one.mtime == other.mtime;
}

/// The node after a creation or a new value.
NodeData written(Change& change, client::Stat stat) {
    if (change.type == ChangeType::kCreated) {
        stat.czxid = stat.pzxid = change.zxid;
        stat.ctime = change.time_ms;
        stat.ephemeral_owner = change.ephemeral_owner;
    }
    auto data = std::move(change.data).value_or("");
    stat.mzxid = change.zxid;
    stat.mtime = change.time_ms;
    stat.version = change.version;
    stat.data_length = static_cast<std::int32_t>(data.size());
    return {std::move(data), stat};
}

}  // namespace

TreeChanges TreeMirror::update_node(std::string_view path, NodeData node) {
    TreeChanges changes;
    auto known = nodes_.find(path);
    if (known != nodes_.end() && !is_same_node(known->second.stat, node.stat)) {
        erase_below(path, changes);
        erase(known, changes);
        known = nodes_.end();
    }
    const bool added = known == nodes_.end();
    if (added) {
        known = nodes_.emplace(path, NodeData()).first;
        bytes_ += path.size();
        changes.push_back({TreeChange::Type::kAdded, std::string(path)});
    } else if (!has_same_data(known->second.stat, node.stat)) {
        changes.push_back({TreeChange::Type::kChanged, std::string(path)});
    }
    bytes_ += node.data.size() - known->second.data.size();
    known->second = std::move(node);
    return changes;
}

TreeChanges TreeMirror::remove_node(std::string_view path) {
    TreeChanges changes;
    erase_below(path, changes);
    if (const auto known = nodes_.find(path); known != nodes_.end()) erase(known, changes);
    return changes;
}

TreeChanges TreeMirror::update_children(std::string_view path, const std::set<std::string>& names) {
    TreeChanges changes;
    for (const auto& name : children(path)) {
        if (names.contains(name)) continue;
        auto gone = remove_node(child_of(path, name));
        std::move(gone.begin(), gone.end(), std::back_inserter(changes));
    }
    return changes;
}

void TreeMirror::add(std::string path, NodeData node) {
    const auto bytes = path.size() + node.data.size();
    const auto [added, is_new] = nodes_.try_emplace(std::move(path));
    if (!is_new) return;
    added->second = std::move(node);
    bytes_ += bytes;
}

bool TreeMirror::fits(std::string_view root, const std::vector<Change>& changes) const {
    std::map<std::string_view, bool> present;  // after the changes so far
    const auto exists = [&](std::string_view path) {
        const auto found = present.find(path);
        return found != present.end() ? found->second : nodes_.contains(path);
    };
    const auto has_child = [&](std::string_view path) {
        return std::ranges::any_of(children(path), [&](const auto& name) { return exists(child_of(path, name)); });
    };
    for (const auto& change : changes) {
        const auto& path = change.path;
        if (path != root && !exists(parent_of(path))) return false;
        switch (change.type) {
            case ChangeType::kCreated:
            case ChangeType::kCreatedUnreadable:
                if (exists(path)) return false;
                present[path] = change.type == ChangeType::kCreated;
                break;
            case ChangeType::kChanged:
                if (!exists(path)) return false;
                break;
            case ChangeType::kDeleted:  // of an unreadable node too
                if (has_child(path)) return false;
                present[path] = false;
                break;
            default: return false;
        }
    }
    return true;
}

TreeChanges TreeMirror::apply(std::vector<Change> changes) {
    TreeChanges done;
    for (auto& change : changes) {
        if (change.type != ChangeType::kChanged) count_in_parent(change);
        if (change.type == ChangeType::kCreated) {
            add(change.path, written(change, {}));
            done.push_back({TreeChange::Type::kAdded, std::move(change.path)});
        } else if (const auto known = nodes_.find(change.path); known == nodes_.end()) {
            continue;  // it is unreadable
        } else if (change.type == ChangeType::kDeleted) {
            erase(known, done);
        } else {
            auto& node = known->second;
            bytes_ -= node.data.size();
            node = written(change, node.stat);
            bytes_ += node.data.size();
            done.push_back({TreeChange::Type::kChanged, std::move(change.path)});
        }
    }
    return done;
}

void TreeMirror::count_in_parent(const Change& change) {
    const auto parent = nodes_.find(parent_of(change.path));
    if (parent == nodes_.end()) return;
    auto& stat = parent->second.stat;
    stat.cversion = static_cast<std::int32_t>(static_cast<std::uint32_t>(stat.cversion) + 1);  // wraps, as in Java
    stat.num_children += change.type == ChangeType::kDeleted ? -1 : 1;
    stat.pzxid = change.zxid;
}

TreeChanges TreeMirror::changes_to(const TreeMirror& later) const {
    const auto same_in = [](const TreeMirror& mirror, const std::string& path, const NodeData& node) {
        const auto* other = mirror.find(path);
        return other && is_same_node(other->stat, node.stat) ? other : nullptr;
    };
    TreeChanges changes;
    for (const auto& [path, node] : std::views::reverse(nodes_))
        if (!same_in(later, path, node)) changes.push_back({TreeChange::Type::kRemoved, path});
    for (const auto& [path, node] : later.nodes_) {
        const auto* before = same_in(*this, path, node);
        if (!before) changes.push_back({TreeChange::Type::kAdded, path});
        if (before && !has_same_data(before->stat, node.stat)) changes.push_back({TreeChange::Type::kChanged, path});
    }
    return changes;
}

const NodeData* TreeMirror::find(std::string_view path) const {
    const auto found = nodes_.find(path);
    return found == nodes_.end() ? nullptr : &found->second;
}

std::vector<std::string> TreeMirror::children(std::string_view path) const {
    const auto prefix = prefix_below(path);
    const auto end = nodes_.lower_bound(end_of(prefix));
    std::vector<std::string> names;
    // upper_bound, because the path of the root equals the prefix of its children.
    for (auto node = nodes_.upper_bound(prefix); node != end;) {
        const auto slash = node->first.find('/', prefix.size());
        if (slash == std::string::npos) {
            names.push_back(node->first.substr(prefix.size()));
            ++node;
        } else {  // a node below a child: skip all nodes below that child
            node = nodes_.lower_bound(end_of(node->first.substr(0, slash + 1)));
        }
    }
    return names;
}

/// Removes the deepest nodes first, so that no change names a child whose parent is already removed.
void TreeMirror::erase_below(std::string_view path, TreeChanges& changes) {
    const auto prefix = prefix_below(path);
    auto node = nodes_.lower_bound(end_of(prefix));
    while (node != nodes_.begin() && std::prev(node)->first.starts_with(prefix) && std::prev(node)->first != path) {
        node = erase(std::prev(node), changes);
    }
}

TreeMirror::Nodes::iterator TreeMirror::erase(Nodes::iterator node, TreeChanges& changes) {
    bytes_ -= node->first.size() + node->second.data.size();
    changes.push_back({TreeChange::Type::kRemoved, node->first});
    return nodes_.erase(node);
}

}  // namespace zabd::recipes
