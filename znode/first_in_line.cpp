#include "znode/first_in_line.hpp"

#include "base/assert.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <algorithm>

namespace zabd::znode {
namespace {

/// The digits at the end of a sequential node's name. Empty: it has none.
std::string_view sequence_of(std::string_view name) {
    constexpr std::size_t kDigits = 10;
    if (name.size() < kDigits) return {};
    const auto digits = name.substr(name.size() - kDigits);
    return std::ranges::all_of(digits, [](char c) { return c >= '0' && c <= '9'; }) ? digits : std::string_view();
}

}  // namespace

void FirstInLine::applied(const wire::TxnHeader& header, const std::vector<Trigger>& triggers, const Tree& tree) {
    for (const auto& trigger : triggers) {
        if (trigger.type != wire::EventType::kNodeDeleted) continue;
        const auto number = sequence_of(trigger.path);
        const auto* parent = number.empty() ? nullptr : tree.find(parent_path(trigger.path));
        if (!parent) continue;
        if (parent->child_count() == 0) {
            firsts_.erase(parent->id);
            continue;
        }
        const auto& first = tree.at(parent->first_child());
        if (kind_of(first.owner()) != Kind::kEphemeral || sequence_of(first.name()) < number) continue;
        if (firsts_.size() == kParentsMax) skip_to(header.zxid);
        firsts_[parent->id] = {first.id, WallTime{header.time_ms}};
        ZABD_ASSERT(firsts_.size() <= kParentsMax);
    }
}

void FirstInLine::skip_to(Zxid zxid) {
    firsts_.clear();
    known_after_ = zxid;
}

std::optional<WallTime> FirstInLine::since(const Node& node, const Tree& tree) const {
    if (node.parent == kNoSlot) return std::nullopt;
    const auto& parent = tree.at(node.parent);
    if (&tree.at(parent.first_child()) != &node) return std::nullopt;
    if (const auto first = firsts_.find(parent.id); first != firsts_.end() && first->second.node == node.id)
        return first->second.since;
    const bool never_waited = node.czxid > known_after_ || parent.pzxid() == node.czxid;
    return never_waited ? std::optional(WallTime{node.ctime_ms()}) : std::nullopt;
}

}  // namespace zabd::znode
