#include "znode/path_trie.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <utility>

namespace zabd::znode {

void PathTrie::add(std::string_view path, std::uint32_t value) {
    auto at = kTrunk;
    while (!path.empty()) {
        const auto child = child_of(at, path.front());
        at = child != kNone ? child : add_child(at, {.label = std::string(path.substr(0, kLabelBytesMax))});
        if (const auto& label = branches_[at].label; !path.starts_with(label))
            split(at, static_cast<std::size_t>(std::ranges::mismatch(path, label).in1 - path.begin()));
        path.remove_prefix(branches_[at].label.size());
    }
    branches_[at].value = value;
}

void PathTrie::remove(std::string_view path) {
    std::vector<Index> above;
    auto at = kTrunk;
    while (!path.empty()) {
        above.push_back(std::exchange(at, child_of(at, path.front())));
        ZABD_ASSERT(at != kNone && path.starts_with(branches_[at].label));
        path.remove_prefix(branches_[at].label.size());
    }
    ZABD_ASSERT(branches_[at].value);
    branches_[at].value.reset();
    for (; at != kTrunk && !branches_[at].value && branches_[at].children.empty(); above.pop_back()) {
        detach_child(above.back(), branches_[at].label.front());
        at = above.back();
    }
    merge_if_needless(at);
}

std::optional<std::string_view> PathTrie::deepest_covering(std::string_view path) const {
    std::optional<std::string_view> deepest;
    for_each_covering(path, [&](std::string_view top, std::uint32_t) { deepest = top; });
    return deepest;
}

PathTrie::Index PathTrie::add_child(Index parent, Branch child) {
    if (free_.empty()) {
        free_.push_back(static_cast<Index>(branches_.size()));
        branches_.emplace_back();
    }
    const auto index = free_.back();
    free_.pop_back();
    branches_[parent].initials.push_back(child.label.front());
    branches_[parent].children.push_back(index);
    branches_[index] = std::move(child);
    return index;
}

PathTrie::Branch PathTrie::detach_child(Index parent, char initial) {
    const auto index = child_of(parent, initial);
    std::erase(branches_[parent].initials, initial);
    std::erase(branches_[parent].children, index);
    free_.push_back(index);
    return std::exchange(branches_[index], Branch());
}

void PathTrie::split(Index at, std::size_t label_bytes) {
    ZABD_ASSERT(label_bytes > 0);
    ZABD_ASSERT(label_bytes < branches_[at].label.size());
    auto lower = std::exchange(branches_[at], Branch{.label = branches_[at].label.substr(0, label_bytes)});
    lower.label.erase(0, label_bytes);
    add_child(at, std::move(lower));
}

void PathTrie::merge_if_needless(Index at) {
    auto& branch = branches_[at];
    if (at == kTrunk || branch.value || branch.children.size() != 1) return;
    if (branch.label.size() + branches_[branch.children.front()].label.size() > kLabelBytesMax) return;
    auto lower = detach_child(at, branch.initials.front());
    lower.label = branch.label + lower.label;
    branch = std::move(lower);
}

}  // namespace zabd::znode
