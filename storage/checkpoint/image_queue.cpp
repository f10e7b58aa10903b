#include "storage/checkpoint/image_queue.hpp"

#include "storage/checkpoint/pending_images.hpp"
#include "storage/checkpoint/pending_nodes.hpp"

#include <utility>

namespace zabd::storage {

void ImageQueue::add(StateImages images) {
    nodes_.reserve(kMergedMax + kMergedMax / 2);
    for (const auto& image : images.nodes) {
        const auto& latest = latest_of(image);
        if (latest.id != image.record.id) continue;
        __builtin_prefetch(&nodes_[latest.place].record.name);
        __builtin_prefetch(&nodes_[latest.place].data);
    }
    for (auto& image : std::exchange(images.nodes, {})) {
        auto& latest = latest_of(image);
        if (latest.id == image.record.id) {
            bytes_ -= content_bytes(nodes_[latest.place]);
            supersede(nodes_[latest.place], std::move(image));
        } else {
            latest = {image.record.id, nodes_.size()};
            nodes_.push_back(std::move(image));
            bytes_ += sizeof(NodeImage);
        }
        bytes_ += content_bytes(nodes_[latest.place]);
    }
    bytes_ += memory_bytes(images);
    queued_.push_back(std::move(images));
    if (nodes_.size() >= kMergedMax) end_merging();
}

void ImageQueue::end_merging() {
    queued_.back().nodes = std::exchange(nodes_, {});
    latest_ = {};
}

std::vector<StateImages> ImageQueue::take() {
    if (!nodes_.empty()) end_merging();
    bytes_ = 0;
    return std::exchange(queued_, {});
}

}  // namespace zabd::storage
