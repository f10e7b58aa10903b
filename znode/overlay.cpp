#include "znode/overlay.hpp"

#include "base/assert.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <functional>

namespace zabd::znode {

namespace {

constexpr std::size_t kEntriesAhead = 3;
/// So many entries are searched in the time that one node takes to be deleted.
constexpr std::int64_t kEntriesPerNode = 64;

PendingNode pending(const Node& node) {
    const auto details = node.details();
    return {.exists = true,
            .czxid = node.czxid,
            .mzxid = details.mzxid,
            .pzxid = details.pzxid,
            .ctime_ms = details.ctime_ms,
            .mtime_ms = details.mtime_ms,
            .owner = details.owner,
            .version = details.version,
            .creations = details.creations,
            .aversion = details.aversion,
            .child_count = details.child_count,
            .data_bytes = static_cast<std::int32_t>(node.data.size()),
            .acl = node.acl,
            .acl_in_flight = {}};
}

}  // namespace

wire::Stat stat_of(const PendingNode& node) {
    const NodeDetails details{.mzxid = node.mzxid,
                              .pzxid = node.pzxid,
                              .ctime_ms = node.ctime_ms,
                              .mtime_ms = node.mtime_ms,
                              .owner = node.owner,
                              .version = node.version,
                              .aversion = node.aversion,
                              .creations = node.creations,
                              .child_count = node.child_count};
    return stat_of(node.czxid, details, static_cast<std::size_t>(node.data_bytes));
}

std::optional<PendingNode> Overlay::find(const HashedPath& path) const {
    if (const auto slot = slot_of(path); slot != kNoSlot) {
        const auto& node = entries_[slot].change.node;
        return node.exists ? std::optional(node) : std::nullopt;
    }
    const auto* node = state_.tree.find(path);
    return node ? std::optional(pending(*node)) : std::nullopt;
}

Slot Overlay::slot_of(const HashedPath& path) const {
    return index_.find(path.hash, [&](Slot slot) { return entries_[slot].path == path.path; });
}

const wire::AclList& Overlay::acl_of(const PendingNode& node) const {
    return node.acl_in_flight ? *node.acl_in_flight : state_.acls.list(node.acl);
}

/// The overlay links no children, because every create would pay for that. Their counts show whether any are missing
/// from the tree.
std::optional<std::vector<std::string>> Overlay::subtree(std::string_view path, std::size_t nodes_max,
                                                         SubtreeBudget& budget) const {
    const auto& tree = state_.tree;
    std::vector<std::string> paths;
    std::size_t known = 1;  // the node, and the children of all in `paths`
    const auto add = [&](std::string candidate) {
        --budget.nodes;
        budget.path_bytes -= std::ssize(candidate);
        if (const auto node = find(candidate)) {
            known += node->child_count;
            paths.push_back(std::move(candidate));
        }
        return known <= nodes_max && !budget.exceeded();
    };
    if (!add(std::string(path))) return std::nullopt;
    for (std::size_t next = 0; next < paths.size() && paths.size() < known; ++next) {
        const auto* parent = tree.find(paths[next]);
        for (auto slot = parent ? parent->first_child() : kNoSlot; slot != kNoSlot; slot = tree.at(slot).next_sibling)
            if (!add((paths[next] + '/').append(tree.at(slot).name()))) return std::nullopt;
    }
    if (paths.size() < known) {
        budget.nodes -= static_cast<std::int64_t>(in_flight_.size() + changed_.size()) / kEntriesPerNode;
        const auto add_if_new = [&](const Entry& entry) {
            const bool below = entry.change.node.exists && entry.path != path && is_at_or_below(entry.path, path);
            return !below || tree.find(entry.path) || add(entry.path);
        };
        if (budget.exceeded()) return std::nullopt;
        for (const auto& [zxid, slot] : in_flight_)
            if (entries_[slot].change.zxid == zxid && !add_if_new(entries_[slot])) return std::nullopt;
        for (const auto slot : changed_)
            if (!add_if_new(entries_[slot])) return std::nullopt;
    }
    ZABD_ASSERT(paths.size() == known);
    std::ranges::sort(paths, std::greater{});
    return paths;
}

void Overlay::begin(Zxid zxid) {
    ZABD_ASSERT(changed_.empty());
    ZABD_ASSERT(in_flight_.empty() || in_flight_.back().first < zxid);
    zxid_open_ = zxid;
}

void Overlay::create(const HashedPath& path, PendingNode&& node, const HashedPath& parent_path, PendingNode&& parent) {
    ZABD_ASSERT(node.exists);
    ZABD_ASSERT(parent.exists);
    ++parent.child_count;
    parent.pzxid = zxid_open_;
    put(parent_path, std::move(parent));
    node.entry = slot_of(path);  // a proposal in flight may delete a node of this path
    account(put(path, std::move(node)), 1);
}

void Overlay::remove(const HashedPath& path, PendingNode&& node) {
    const HashedPath above(parent_path(path.path));
    auto parent = find(above);
    ZABD_ASSERT(node.exists);
    ZABD_ASSERT(parent);
    ZABD_ASSERT(parent->child_count > 0);
    --parent->child_count;
    parent->pzxid = zxid_open_;
    put(above, std::move(*parent));
    node.exists = false;
    account(put(path, std::move(node)), -1);
}

Slot Overlay::put(const HashedPath& path, PendingNode&& node) {
    const bool is_new = node.entry == kNoSlot;
    if (is_new) node.entry = add(path);
    const auto slot = node.entry;
    auto& entry = entries_[slot];
    ZABD_ASSERT(entry.hash == path.hash);
    if (is_new || entry.change.zxid != zxid_open_) {
        changed_.push_back(slot);
        if (!is_new) replaced_.emplace_back(slot, std::move(entry.change));
    }
    entry.change.zxid = zxid_open_;
    entry.change.node = std::move(node);
    return slot;
}

Slot Overlay::add(const HashedPath& path) {
    auto slot = static_cast<Slot>(entries_.size());
    if (free_.empty()) {
        entries_.grow();
    } else {
        slot = free_.back();
        free_.pop_back();
        if (!free_.empty()) prefetch_entry(free_.back());
    }
    auto& entry = entries_[slot];
    entry.path.clear();
    entry.path.append(path.path);  // an assignment would allow for overlap
    entry.hash = path.hash;
    index_.add(path.hash, slot);
    return slot;
}

void Overlay::erase(Slot slot) {
    auto& entry = entries_[slot];
    index_.remove(entry.hash, slot);
    entry.change.zxid = {};
    entry.change.node.exists = false;
    entry.change.node.acl_in_flight.reset();
    free_.push_back(slot);
}

void Overlay::prefetch_entry(Slot slot) const {
    zabd::prefetch(&entries_[slot]);
    zabd::prefetch(&entries_[slot].change.node.acl_in_flight);
}

void Overlay::commit() {
    for (const auto slot : changed_) in_flight_.push_back({zxid_open_, slot});
    changed_.clear();
    replaced_.clear();
}

void Overlay::rollback() {
    for (auto& [slot, before] : replaced_) entries_[slot].change = std::move(before);
    for (const auto slot : changed_)
        if (entries_[slot].change.zxid == zxid_open_) erase(slot);
    changed_.clear();
    replaced_.clear();
    ephemerals_.undo(zxid_open_);
    usage_.undo(zxid_open_);
}

void Overlay::applied(Zxid zxid) {
    while (!in_flight_.empty() && in_flight_.front().first <= zxid) {
        // If a later transaction changed the entry too, that one has its own place in the queue and erases it.
        const auto [changed_by, slot] = in_flight_.pop_front();
        if (entries_[slot].change.zxid == changed_by) erase(slot);
        if (in_flight_.size() > kEntriesAhead) prefetch_entry(in_flight_[kEntriesAhead].second);
    }
    ephemerals_.applied(zxid);
    usage_.applied(zxid);
    ZABD_ASSERT(size() <= in_flight_.size() + changed_.size());  // no entry outlives its proposals
}

void Overlay::clear() {
    ZABD_ASSERT(changed_.empty());
    in_flight_.clear();
    ephemerals_ = {};
    usage_ = {};
    entries_ = {};
    free_.clear();
    index_ = {};
}

std::vector<std::string> Overlay::ephemerals_of(SessionId session) const {
    const auto will_own = [&](Slot slot) {
        const auto& node = entries_[slot].change.node;
        return node.exists && node.owner == static_cast<std::int64_t>(session);
    };
    std::vector<std::string> paths;
    for (auto& path : state_.tree.ephemerals_of(session))
        if (const auto slot = slot_of(path); slot == kNoSlot || will_own(slot)) paths.push_back(std::move(path));
    ephemerals_.for_each_of(session, [&](const PendingEphemerals::Change& change) {
        if (will_own(change.entry)) paths.push_back(entries_[change.entry].path);
    });
    std::sort(paths.begin(), paths.end());
    paths.erase(std::unique(paths.begin(), paths.end()), paths.end());  // a node may go and come again
    return paths;
}

EphemeralUsage Overlay::ephemeral_usage_of(SessionId session) const {
    auto usage = state_.tree.ephemerals().usages().of(session);
    return usage += ephemerals_.usage_of(session);
}

void Overlay::account(Slot slot, int sign) {
    const auto& entry = entries_[slot];
    const auto owner = entry.change.node.owner;
    if (kind_of(owner) != Kind::kEphemeral) return;
    ephemerals_.add({zxid_open_, static_cast<SessionId>(owner), {sign, sign * std::ssize(entry.path)}, slot});
}

}  // namespace zabd::znode
