#include "znode/event_replay_buffer.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

namespace zabd::znode {
namespace {

/// A buffer has at least so many blocks when it is full, so that dropping one leaves most of it.
constexpr std::size_t kBlocksMin = 16;
constexpr std::size_t kBlockBytesMax = 64 << 10;

constexpr std::size_t kPathsBytesMax = (std::size_t{1} << 29) - 1;

static_assert(std::endian::native == std::endian::little);

/// Eight bytes from `at` on, the first one lowest, with zeros after the path's end.
std::uint64_t padded_word(std::string_view path, std::size_t at) {
    std::uint64_t word = 0;
    if (at == path.size()) return word;
    if (path.size() < sizeof word) {
        for (auto end = path.size(); end > at; --end) word = word << 8 | static_cast<unsigned char>(path[end - 1]);
        return word;
    }
    const auto from = std::min(at, path.size() - sizeof word);
    std::memcpy(&word, path.data() + from, sizeof word);
    return word >> 8 * (at - from);
}

/// The lowest bit of each byte that is a slash.
std::uint64_t slashes_in(std::uint64_t word) {
    constexpr std::uint64_t kOnes = 0x0101'0101'0101'0101, kLowBits = 0x7f * kOnes;
    const auto others = word ^ '/' * kOnes;
    return ~(((others & kLowBits) + kLowBits) | others) >> 7 & kOnes;
}

}  // namespace

void EventReplayBuffer::add(Zxid zxid, const std::vector<Trigger>& triggers, const AclTable& acls) {
    if (!enabled() || triggers.empty()) return;
    if (blocks_.empty()) blocks_.emplace_back();
    ZABD_ASSERT(zxid >= blocks_.back().last);
    if (blocks_.back().bytes > std::min(kBlockBytesMax, bytes_max_ / kBlocksMin)) begin_block();
    auto& block = blocks_.back();
    const auto bytes_before = block.bytes;
    for (const auto& trigger : triggers) {
        // No buffer keeps a transaction that is so long.
        if (block.paths.size() + trigger.path.size() > kPathsBytesMax) return skip_to(zxid);
        auto& event = block.events.emplace_back();
        event.zxid = zxid;
        event.acl = trigger.acl;
        event.packed = static_cast<std::uint32_t>(block.paths.size() * kTypes + static_cast<std::size_t>(trigger.type));
        block.paths += trigger.path;
        block.bytes += sizeof(Event) + trigger.path.size();
        if (trigger.acl != AclId::kOpen) add_acl(block, trigger.acl, acls);
        if (trigger.type != wire::EventType::kNodeChildrenChanged) last_changes_.note(zxid, trigger.path);
    }
    block.last = zxid;
    bytes_ += block.bytes - bytes_before;
    for (; bytes_ > bytes_max_; blocks_.pop_front()) {
        complete_after_ = blocks_.front().last;
        ZABD_ASSERT(bytes_ >= blocks_.front().bytes);
        bytes_ -= blocks_.front().bytes;
    }
}

/// The full block gets a copy without spare capacity. The new one gets its memory, which is in the CPU cache.
void EventReplayBuffer::begin_block() {
    auto& full = blocks_.back();
    auto& next = blocks_.emplace_back();
    if (full.bytes > 2 * kBlockBytesMax) return;  // of a very large transaction
    next.events = std::exchange(full.events, std::vector(full.events));
    next.paths = std::exchange(full.paths, std::string(full.paths));
    next.events.clear();
    next.paths.clear();
}

void EventReplayBuffer::add_acl(Block& block, AclId id, const AclTable& acls) {
    const auto [entry, fresh] = block.acls.try_emplace(id);
    if (!fresh) return;
    entry->second = acls.share(id);
    block.bytes += acls.encoded_bytes(id);
}

void EventReplayBuffer::skip_to(Zxid zxid) {
    blocks_.clear();
    bytes_ = 0;
    complete_after_ = zxid;
    last_changes_.forget(zxid);
}

EventReplayBuffer::Past EventReplayBuffer::Block::at(std::size_t index) const {
    const auto& event = events[index];
    const std::size_t end = index + 1 < events.size() ? events[index + 1].path_begin() : paths.size();
    ZABD_ASSERT(end >= event.path_begin() && end <= paths.size());
    return {.zxid = event.zxid,
            .type = event.type(),
            .path = std::string_view(paths).substr(event.path_begin(), end - event.path_begin()),
            .acl = event.acl == AclId::kOpen ? nullptr : acls.at(event.acl).get()};
}

// --- last changes ----------------------------------------------------------------------------------------------------

void LastChanges::note(Zxid zxid, std::string_view path) {
    Hash hash = 0;
    for (std::size_t at = 0; at < path.size(); at += sizeof(Hash)) {
        const auto word = padded_word(path, at);
        for (auto slashes = slashes_in(word); slashes != 0; slashes &= slashes - 1) {
            const auto before_slash = (slashes & -slashes) - 1;
            entries_[index_of(add(hash, word & before_slash))] = zxid;
        }
        hash = add(hash, word);
    }
}

Zxid LastChanges::below(std::string_view path) const {
    if (path == "/") path = {};
    Hash hash = 0;
    for (std::size_t at = 0; at <= path.size(); at += sizeof(Hash)) hash = add(hash, padded_word(path, at));
    return std::max(since_, entries_[index_of(hash)]);
}

}  // namespace zabd::znode
