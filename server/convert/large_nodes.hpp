// Finds nodes that no client could write again at their size. They come from a server with a higher jute.maxbuffer,
// such as a ZooKeeper that had the flag in its unit file.
#pragma once

#include "base/state_images.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace zabd::server {

class LargeNodes {
public:
    explicit LargeNodes(std::size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {}

    void add(const NodeRecord& record, std::size_t data_bytes);
    void add(const StateImages& images);
    /// nullopt: all nodes fit.
    [[nodiscard]] std::optional<std::string> warning() const;

private:
    std::size_t frame_bytes_max_;
    std::size_t count_ = 0;
    std::size_t largest_bytes_ = 0;
    std::string largest_name_;
};

}  // namespace zabd::server
