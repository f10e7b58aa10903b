// Images on their way from the core's thread to that of the checkpoint.
//
// Speed     Images of nodes that change often are merged here, on the core's thread. Their data are then freed where
//           they were allocated, and never pass through the cache of another processor.
// Contract  Only all that take() returns together is the state at one zxid.
#pragma once

#include "base/state_images.hpp"

#include <array>
#include <cstdint>
#include <vector>

namespace zabd::storage {

class ImageQueue {
public:
    void add(StateImages images);
    [[nodiscard]] std::vector<StateImages> take();

    [[nodiscard]] bool empty() const { return queued_.empty(); }
    /// Approximate memory.
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
    static constexpr std::size_t kMergedMax = 4096;

    struct Latest {
        NodeId id = NodeId::kNone;
        std::size_t place = 0;  // in nodes_
    };
    void end_merging();
    Latest& latest_of(const NodeImage& image) {
        return latest_[static_cast<std::uint64_t>(image.record.id) % latest_.size()];
    }

    std::vector<StateImages> queued_;
    std::vector<NodeImage> nodes_;             // taken from the last ones of queued_
    std::array<Latest, kMergedMax> latest_{};  // by the low bits of the id
    std::uint64_t bytes_ = 0;
};

}  // namespace zabd::storage
