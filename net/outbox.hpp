// Send buffer of a connection: bytes are appended at the end and removed from the front as the socket accepts them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::net {

class Outbox {
public:
    void append(std::string_view bytes) {
        // Amortized O(1): bytes are moved only after at least as many were removed from the front.
        if (consumed_ > content_.size() / 2) {
            content_.erase(0, consumed_);
            consumed_ = 0;
        }
        content_.append(bytes);
    }
    [[nodiscard]] std::string_view waiting() const { return std::string_view(content_).substr(consumed_); }
    [[nodiscard]] std::size_t size() const { return content_.size() - consumed_; }
    [[nodiscard]] std::size_t capacity() const { return content_.capacity(); }
    [[nodiscard]] bool empty() const { return size() == 0; }
    /// Invalidates waiting(). Memory limits count only size(), so a small remainder must not keep a large buffer alive.
    void consume(std::size_t bytes) {
        consumed_ += bytes;
        if (empty() || consumed_ < std::max(size(), kSentBytesKept) || size() > kCopiedBytesMax) return;
        std::string(waiting()).swap(content_);
        consumed_ = 0;
    }

    /// For an empty outbox only. adopt() takes over the memory of `buffer`; release() hands out this outbox's memory,
    /// so that idle connections own none.
    void adopt(std::string buffer) {
        content_ = std::move(buffer);
        clear();
    }
    [[nodiscard]] std::string release() {
        clear();
        return std::exchange(content_, {});
    }
    [[nodiscard]] bool owns_buffer() const { return capacity() > std::string().capacity(); }
    void clear() {
        content_.clear();
        consumed_ = 0;
    }

private:
    static constexpr std::size_t kSentBytesKept = 8 << 10;
    static constexpr std::size_t kCopiedBytesMax = 8 << 20;  // a larger copy would delay other connections

    std::string content_;
    std::size_t consumed_ = 0;
};

}  // namespace zabd::net
