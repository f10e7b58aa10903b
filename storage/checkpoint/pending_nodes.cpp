#include "storage/checkpoint/pending_nodes.hpp"

#include <algorithm>
#include <utility>

namespace zabd::storage {

void PendingNodes::add(PackedNode image) {
    heap_bytes_ += image.heap_bytes();
    auto& latest = latest_[std::to_underlying(image.id()) % kLatest];
    if (latest.id == image.id()) return supersede(images_[latest.index], std::move(image));
    latest = {image.id(), images_.size()};
    images_.push_back(std::move(image));
    if (images_.size() >= std::max(kFoldMin, 2 * sorted_)) fold();
}

const std::deque<PackedNode>& PendingNodes::folded() {
    fold();
    return images_;
}

/// Sorting takes a buffer for half of the images.
std::uint64_t PendingNodes::bytes() const { return images_.size() * (sizeof(PackedNode) * 3 / 2) + heap_bytes_; }

void PendingNodes::supersede(PackedNode& older, PackedNode&& newer) {
    heap_bytes_ -= older.heap_bytes() + newer.heap_bytes();
    older.supersede(std::move(newer));
    heap_bytes_ += older.heap_bytes();
}

void PendingNodes::fold() {
    const auto by_id = [](const PackedNode& a, const PackedNode& b) { return a.id() < b.id(); };
    const auto middle = images_.begin() + static_cast<std::ptrdiff_t>(sorted_);
    if (!std::is_sorted(middle, images_.end(), by_id)) std::stable_sort(middle, images_.end(), by_id);
    if (sorted_ != 0 && middle != images_.end() && middle->id() <= images_[sorted_ - 1].id())
        std::inplace_merge(images_.begin(), middle, images_.end(), by_id);
    drop_superseded();
    sorted_ = images_.size();
    latest_ = {};
}

/// Merges the images of each node into one.
void PendingNodes::drop_superseded() {
    auto end = images_.begin();
    for (auto next = images_.begin(); next != images_.end();) {
        auto image = std::move(*next++);
        while (next != images_.end() && next->id() == image.id()) supersede(image, std::move(*next++));
        if (!image.deleted() || image.id() < next_new_) *end++ = std::move(image);
    }
    images_.erase(end, images_.end());
}

}  // namespace zabd::storage
