// Estimates which paths are used most, in limited memory, from a sample of the requests.
//
// Sample    one request in kSampleInterval on average. The distances vary by a fixed sequence, so that a client with a
//           regular rhythm cannot hide a path.
// Counts    follow the Space-Saving algorithm (Metwally, Agrawal, El Abbadi: Efficient Computation of Frequent and
//           Top-k Elements in Data Streams, 2005). The kPathsMax paths used most are kept. A new path replaces the one
//           used least and inherits its count. So a count is never too low, and too high by at most the inherited part.
// Bounds    kPathsMax paths of at most kPathBytesMax bytes. Longer paths are not counted.
#pragma once

#include "core/inspect.hpp"
#include "wire/opcodes.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::core {

class PathLoads {
public:
    static constexpr std::uint32_t kSampleInterval = 64;
    static constexpr std::size_t kPathsMax = 256;
    static constexpr std::size_t kPathBytesMax = 1024;

    /// Call it once for each request. True: the request belongs to the sample.
    [[nodiscard]] bool sample_next() {
        if (--until_next_ != 0) return false;
        random_ = random_ * 1664525 + 1013904223;  // Numerical Recipes' generator: the high bits are good enough
        until_next_ = 1 + (random_ >> 16) % (2 * kSampleInterval - 1);
        return true;
    }
    /// Counts a request of the sample, which read or wrote `bytes` of data.
    void count(std::string_view path, bool write, std::size_t bytes);
    void reset() { loads_.clear(), ranks_.clear(); }

    /// Estimates for all requests, not only the sample. The paths used most come first.
    [[nodiscard]] std::vector<PathLoad> top() const;

private:
    struct Load {
        std::string path;
        std::uint64_t reads = 0, writes = 0, bytes = 0;
    };
    /// What is searched for each request of the sample.
    struct Rank {
        std::size_t hash = 0;    // of the path
        std::uint64_t uses = 0;  // those of the path that this one replaced included
    };
    [[nodiscard]] std::size_t place_of(std::string_view path);

    std::vector<Load> loads_;
    std::vector<Rank> ranks_;  // of each load
    std::uint32_t until_next_ = kSampleInterval;
    std::uint32_t random_ = 1;
};

}  // namespace zabd::core
