// A znode in the tree.
//
// Bounds    A node takes one cache line, and looking up a path reads no other. That is all for a plain node: a
//           persistent one that has not changed since its creation and never had a child. Most of its stat follows from
//           czxid and ctime. All other nodes have a second line, their NodeDetails.
#pragma once

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "wire/stat.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <utility>

namespace zabd::znode {

/// A node's place in memory. Reused after the node is removed.
using Slot = std::uint32_t;
inline constexpr Slot kRootSlot = 0;  // the root is added first, and never moves
inline constexpr Slot kNoSlot = 0xffffffff;

/// The last component of a path, as a node holds it. Names of up to 14 bytes need no heap memory.
class NodeName {
public:
    NodeName() = default;
    explicit NodeName(std::string_view text) {
        char* chars = inline_;
        if (text.size() > kInlineBytes) {
            chars = new char[text.size()];
            std::memcpy(inline_, &chars, sizeof chars);
            store_big_endian(inline_ + sizeof chars, static_cast<std::uint32_t>(text.size()));
        }
        size_ = chars == inline_ ? static_cast<std::uint8_t>(text.size()) : kOnHeap;
        text.copy(chars, text.size());
    }
    NodeName(NodeName&& other) noexcept { swap(other); }
    NodeName& operator=(NodeName other) noexcept {
        swap(other);
        return *this;
    }
    ~NodeName() {
        if (size_ == kOnHeap) delete[] view().data();
    }

    [[nodiscard]] std::string_view view() const {
        if (size_ != kOnHeap) return {inline_, size_};
        const char* chars = nullptr;
        std::memcpy(&chars, inline_, sizeof chars);
        return {chars, load_big_endian<std::uint32_t>(inline_ + sizeof chars)};
    }

    [[nodiscard]] std::size_t heap_bytes() const { return size_ == kOnHeap ? view().size() : 0; }

    /// Whether `path` has this name from `at` on. The name must fit there.
    [[nodiscard]] bool is_in(std::string_view path, std::size_t at) const {
        constexpr auto kWord = sizeof(std::uint64_t);
        if (size_ == 0 || size_ == kOnHeap || path.size() < kWord) return path.substr(at).starts_with(view());
        if (size_ > kWord) {  // two words, which overlap
            const auto last = size_ - kWord;
            return std::memcmp(path.data() + at, inline_, kWord) == 0 &&
                   std::memcmp(path.data() + at + last, inline_ + last, kWord) == 0;
        }
        // One comparison of words, whatever the length. The word lies within the path and covers the name.
        const auto from = std::min(at, path.size() - kWord);
        const auto there = load_big_endian<std::uint64_t>(path.data() + from) << 8 * (at - from);
        return (there ^ load_big_endian<std::uint64_t>(inline_)) >> 8 * (kWord - size_) == 0;
    }

private:
    static constexpr std::size_t kInlineBytes = 14;
    static constexpr std::uint8_t kOnHeap = 0xff;

    void swap(NodeName& other) noexcept {
        std::swap(size_, other.size_);
        char ours[kInlineBytes];  // std::swap would take one byte at a time
        std::memcpy(ours, inline_, kInlineBytes);
        std::memcpy(inline_, other.inline_, kInlineBytes);
        std::memcpy(other.inline_, ours, kInlineBytes);
    }

    char inline_[kInlineBytes] = {};  // the characters, or a pointer to them and their number
    std::uint8_t size_ = 0;
};

struct NodeDetails {
    Zxid mzxid;
    Zxid pzxid;
    std::int64_t ctime_ms = 0;
    std::int64_t mtime_ms = 0;
    std::int64_t owner = 0;  // encoded, see owner.hpp
    std::int32_t version = 0;
    std::int32_t aversion = 0;
    std::int32_t creations = 0;  // children ever created; gives the sequence numbers
    std::uint32_t child_count = 0;
    Slot first_child = kNoSlot;
    std::uint32_t digest = 0;  // see digest.hpp

    friend bool operator==(const NodeDetails&, const NodeDetails&) = default;
};
static_assert(sizeof(NodeDetails) == 64);

/// Anybody may read it; only Tree writes it. Siblings are in order of creation.
class alignas(64) Node {
public:
    Node() = default;
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;
    ~Node() {
        if (!plain_) delete details_;
    }

    [[nodiscard]] std::string_view name() const { return node_name.view(); }
    [[nodiscard]] Zxid mzxid() const { return details().mzxid; }
    [[nodiscard]] Zxid pzxid() const { return details().pzxid; }
    [[nodiscard]] std::int64_t ctime_ms() const { return details().ctime_ms; }
    [[nodiscard]] std::int64_t mtime_ms() const { return details().mtime_ms; }
    [[nodiscard]] std::int64_t owner() const { return details().owner; }
    [[nodiscard]] std::int32_t version() const { return details().version; }
    [[nodiscard]] std::int32_t aversion() const { return details().aversion; }
    [[nodiscard]] std::int32_t creations() const { return details().creations; }
    [[nodiscard]] std::uint32_t child_count() const { return details().child_count; }
    [[nodiscard]] Slot first_child() const { return details().first_child; }
    [[nodiscard]] bool plain() const { return plain_; }
    /// For a plain node the digest is not set.
    [[nodiscard]] NodeDetails details() const {
        if (!plain_) return *details_;
        return {.mzxid = czxid, .pzxid = czxid, .ctime_ms = ctime_ms_, .mtime_ms = ctime_ms_};
    }
    void prefetch_parts() const {
        data.prefetch();
        if (!plain_) prefetch(details_);
    }

    Bytes data;
    NodeId id = NodeId::kNone;  // kNone in a free slot
    Zxid czxid;
    Slot parent = kNoSlot;            // kNoSlot for the root
    Slot next_sibling = kNoSlot;      // kNoSlot for the last one. In a free slot: the next free slot
    Slot previous_sibling = kNoSlot;  // for the first child: the last one, after which new children go
    AclId acl = AclId::kOpen;
    NodeName node_name;

private:
    friend class ChangedNodes;
    friend class Compaction;
    friend class Tree;

    void add_details(const NodeDetails& details) {
        ZABD_ASSERT(plain_);
        details_ = new NodeDetails(details);
        plain_ = false;
    }

    bool plain_ : 1 = true;
    mutable bool changed_ : 1 = false;  // this and the next are marks of ChangedNodes
    mutable bool data_changed_ : 1 = false;
    union {
        std::int64_t ctime_ms_ = 0;  // of a plain node
        NodeDetails* details_;       // of any other; owned
    };
};
static_assert(sizeof(Node) == 64);

[[nodiscard]] wire::Stat stat_of(Zxid czxid, const NodeDetails& details, std::size_t data_bytes);
[[nodiscard]] wire::Stat stat_of(const Node& node);

}  // namespace zabd::znode
