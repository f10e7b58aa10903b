// The last component of a path, as a node holds it. Names of up to 14 bytes need no heap memory.
#pragma once

#include "base/big_endian.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string_view>
#include <utility>

namespace zabd::znode {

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
        if (size_ == 0 || size_ > kWord || path.size() < kWord) return path.substr(at).starts_with(view());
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

}  // namespace zabd::znode
