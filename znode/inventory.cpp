#include "znode/inventory.hpp"

#include "base/assert.hpp"
#include "znode/disposable.hpp"
#include "znode/owner.hpp"
#include "znode/sequence_counter.hpp"

#include <algorithm>
#include <optional>

namespace zabd::znode {

namespace {

/// Disposable nodes share the index of the containers.
bool is_container(const Node& node) { return kind_of(node.owner()) == Kind::kContainer || is_disposable(node); }

/// nullopt for nodes without a TTL, and for those with children.
std::optional<Inventory::TtlDeadlines::key_type> deadline_key(const Node& node) {
    if (kind_of(node.owner()) != Kind::kTtl || node.child_count() > 0) return std::nullopt;
    const auto mtime_ms = std::min(node.mtime_ms(), INT64_MAX - kTtlMsMax);  // an imported one may be anything
    return std::pair(WallTime{mtime_ms + ttl_of(node.owner())}, node.id);
}

/// nullopt for other kinds of nodes.
std::optional<Ephemerals::Key> ephemeral_key(const Node& node) {
    if (kind_of(node.owner()) != Kind::kEphemeral) return std::nullopt;
    return std::pair(static_cast<SessionId>(node.owner()), node.id);
}

std::uint64_t memory_bytes_of(const Node& node) {
    return kNodeBytes + (node.plain() ? 0 : sizeof(NodeDetails)) +
           (node.owner() == kPersistentOwner ? 0 : kOwnedNodeBytes) + heap_bytes(node.node_name.heap_bytes()) +
           heap_bytes(node.data.size());
}

}  // namespace

void Inventory::add(const Node& node, Slot slot, std::string_view path) {
    bytes_ += path.size() + node.data.size();
    memory_bytes_ += memory_bytes_of(node);
    if (is_container(node)) {
        const bool added = containers_.emplace(node.id, slot).second;
        ZABD_ASSERT(added);
    }
    add_deadline(node, slot);
    add_sequence(node, slot);
    if (const auto key = ephemeral_key(node)) ephemerals_.add(*key, slot, path);
}

void Inventory::remove(const Node& node, std::string_view path) {
    const auto node_memory_bytes = memory_bytes_of(node);
    ZABD_ASSERT(bytes_ >= path.size() + node.data.size());
    ZABD_ASSERT(memory_bytes_ >= node_memory_bytes);
    bytes_ -= path.size() + node.data.size();
    memory_bytes_ -= node_memory_bytes;
    if (is_container(node)) {
        const auto removed = containers_.erase(node.id);
        ZABD_ASSERT(removed == 1);
    }
    remove_deadline(node);
    if (const auto percent = sequence_used_percent(node.creations())) sequences_.erase({percent, node.id});
    if (const auto key = ephemeral_key(node)) ephemerals_.remove(*key, path);
}

void Inventory::note_data(const Node& node, std::size_t bytes_before) {
    ZABD_ASSERT(bytes_ >= bytes_before);
    bytes_ = bytes_ - bytes_before + node.data.size();
    memory_bytes_ = memory_bytes_ - heap_bytes(bytes_before) + heap_bytes(node.data.size());
}

void Inventory::note_creations(const Node& node, Slot slot, std::int32_t before) {
    const auto percent_before = sequence_used_percent(before);
    if (percent_before == sequence_used_percent(node.creations())) return;
    sequences_.erase({percent_before, node.id});
    add_sequence(node, slot);
}

void Inventory::add_sequence(const Node& node, Slot slot) {
    if (const auto percent = sequence_used_percent(node.creations())) sequences_[{percent, node.id}] = slot;
}

Inventory::SequenceUse Inventory::fullest_sequence() const {
    if (sequences_.empty()) return {};
    const auto& [key, slot] = *sequences_.rbegin();
    return {key.first, slot};
}

void Inventory::add_deadline(const Node& node, Slot slot) {
    const auto key = deadline_key(node);
    if (!key) return;
    const bool added = ttl_deadlines_.emplace(*key, slot).second;
    ZABD_ASSERT(added);
}

void Inventory::remove_deadline(const Node& node) {
    const auto key = deadline_key(node);
    if (!key) return;
    const auto removed = ttl_deadlines_.erase(*key);
    ZABD_ASSERT(removed == 1);
}

void Inventory::check_against(const Inventory& recomputed) const {
    const auto& usages = recomputed.ephemerals_.usages();
    ZABD_ASSERT(ephemerals_.slots() == recomputed.ephemerals_.slots());
    ZABD_ASSERT(ephemerals_.usages().sessions() == usages.sessions());
    for (const auto& [key, slot] : ephemerals_.slots())
        ZABD_ASSERT(ephemerals_.usages().of(key.first) == usages.of(key.first));
    ZABD_ASSERT(containers_ == recomputed.containers_);
    ZABD_ASSERT(ttl_deadlines_ == recomputed.ttl_deadlines_);
    ZABD_ASSERT(sequences_ == recomputed.sequences_);
    ZABD_ASSERT(bytes_ == recomputed.bytes_);
    ZABD_ASSERT(memory_bytes_ == recomputed.memory_bytes_);
}

}  // namespace zabd::znode
