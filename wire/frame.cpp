#include "wire/frame.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::wire {
namespace {

/// The length in a frame's prefix. A negative one becomes larger than any limit.
std::size_t announced_bytes(std::string_view prefix) { return static_cast<std::uint32_t>(Decoder(prefix).get_int()); }

}  // namespace

FrameSplitter::FrameSplitter(std::size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {
    ZABD_ASSERT(frame_bytes_max <= static_cast<std::size_t>(std::numeric_limits<std::int32_t>::max()));
}

void FrameSplitter::feed(std::string_view bytes) {
    ZABD_ASSERT(fed_.empty() || failed());
    fed_ = bytes;
}

std::optional<std::string_view> FrameSplitter::next() {
    if (std::exchange(kept_given_, false)) std::string().swap(kept_);  // so that an idle client needs no memory
    if (failed()) return std::nullopt;
    if (!kept_.empty()) return finish_kept_frame();
    if (fed_.size() >= kFramePrefixBytes) {
        const auto size = announced_bytes(fed_);
        if (size > frame_bytes_max_) {
            failed_bytes_ = size;
            return std::nullopt;
        }
        if (fed_.size() - kFramePrefixBytes >= size) {
            const auto frame = fed_.substr(kFramePrefixBytes, size);
            fed_.remove_prefix(kFramePrefixBytes + size);
            return frame;
        }
    }
    kept_.assign(fed_);
    fed_ = {};
    return std::nullopt;
}

bool FrameSplitter::raise_limit(std::size_t frame_bytes_max) {
    ZABD_ASSERT(frame_bytes_max <= static_cast<std::size_t>(std::numeric_limits<std::int32_t>::max()));
    if (!failed_bytes_ || *failed_bytes_ > frame_bytes_max) return false;
    frame_bytes_max_ = frame_bytes_max;
    failed_bytes_.reset();
    return true;
}

std::size_t FrameSplitter::unfinished_frame_bytes() const {
    return unfinished().size() < kFramePrefixBytes ? 0 : announced_bytes(kept_);
}

std::optional<std::string_view> FrameSplitter::finish_kept_frame() {
    const auto extend_to = [this](std::size_t size) {
        const auto part = fed_.substr(0, size - std::min(size, kept_.size()));
        kept_.append(part);
        fed_.remove_prefix(part.size());
        return kept_.size() >= size;
    };
    if (!extend_to(kFramePrefixBytes)) return std::nullopt;
    const auto size = announced_bytes(kept_);
    if (size > frame_bytes_max_) {
        failed_bytes_ = size;
        return std::nullopt;
    }
    if (!extend_to(kFramePrefixBytes + size)) return std::nullopt;
    kept_given_ = true;
    return std::string_view(kept_).substr(kFramePrefixBytes);
}

}  // namespace zabd::wire
