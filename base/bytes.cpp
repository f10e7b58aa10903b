#include "base/bytes.hpp"

#include "base/assert.hpp"

#include <cstdint>
#include <cstring>
#include <limits>
#include <new>

namespace zabd {

namespace {

constexpr std::size_t kSizeMax = std::numeric_limits<std::uint32_t>::max();

}  // namespace

Bytes Bytes::copy_of(std::string_view content) {
    ZABD_ASSERT(content.size() <= kSizeMax);
    static Block empty;  // never freed, because its count starts at 1
    if (content.empty()) {
        empty.users.fetch_add(1, std::memory_order_relaxed);
        return Bytes(&empty);
    }
    auto* block = ::new (::operator new(sizeof(Block) + content.size())) Block;
    block->size = static_cast<std::uint32_t>(content.size());
    std::memcpy(block->content(), content.data(), content.size());
    return Bytes(block);
}

void Bytes::assign(std::optional<std::string_view> content) {
    if (block_ && content && content->size() == block_->size && block_->users.load(std::memory_order_acquire) == 1) {
        std::memmove(block_->content(), content->data(), content->size());
    } else {
        *this = copy_of(content);
    }
}

void Bytes::release() {
    // A sole user needs no locked instruction: nobody else can make a copy.
    const bool sole = block_->users.load(std::memory_order_acquire) == 1;
    if (!sole && block_->users.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    const auto bytes = sizeof(Block) + block_->size;  // saves the allocator a look-up
    block_->~Block();
    ::operator delete(block_, bytes);
}

}  // namespace zabd
