// An immutable, reference-counted byte string, for example a znode's data.
//
// Null and empty are different values, as on the wire. Both own no memory.
//
// Threads   Thread-safe: copies may be used and destroyed in different threads. Shared content never changes.
#pragma once

#include "base/prefetch.hpp"

#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

namespace zabd {

class Bytes {
public:
    /// A null value.
    Bytes() = default;
    static Bytes copy_of(std::string_view content);
    /// A template, so that arguments that convert to a string_view select the function above.
    static Bytes copy_of(const std::same_as<std::optional<std::string_view>> auto& content) {
        return content ? copy_of(*content) : Bytes();
    }

    Bytes(const Bytes& other) noexcept : block_(other.block_) {
        if (block_) block_->users.fetch_add(1, std::memory_order_relaxed);
    }
    Bytes(Bytes&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
    Bytes& operator=(Bytes other) noexcept {
        std::swap(block_, other.block_);
        return *this;
    }
    ~Bytes() {
        if (block_) release();
    }

    /// Like `*this = copy_of(content)`, but reuses the memory if it has that size and no copy shares it.
    void assign(std::optional<std::string_view> content);

    [[nodiscard]] bool null() const { return block_ == nullptr; }
    [[nodiscard]] std::size_t size() const { return block_ ? block_->size : 0; }
    /// Empty for null too.
    [[nodiscard]] std::string_view view() const {
        return block_ ? std::string_view(block_->content(), block_->size) : std::string_view();
    }
    [[nodiscard]] std::optional<std::string_view> nullable_view() const {
        return null() ? std::nullopt : std::optional(view());
    }
    /// The size and the first bytes will be read soon.
    void prefetch() const {
        if (!block_) return;
        for (int offset = 0; offset <= 128; offset += 64)
            zabd::prefetch(reinterpret_cast<const char*>(block_) + offset);
    }
    /// Prefetches the reference count, before a copy or destruction.
    void prefetch_count() const { prefetch_to_write(block_); }

private:
    /// The content follows in memory.
    struct Block {
        std::atomic<std::uint32_t> users{1};
        std::uint32_t size = 0;

        char* content() { return reinterpret_cast<char*>(this + 1); }
    };
    explicit Bytes(Block* block) : block_(block) {}
    void release();

    Block* block_ = nullptr;
};

}  // namespace zabd
