// Memory for large frames that are still arriving, so that many uploads at once cannot exhaust the process.
//
// Rule      a connection takes room for the whole of such a frame before it reads on, and gives it back when the frame
//           is complete. Those that find none are not read, and get theirs in the order in which they have asked.
// Progress  a frame that is larger than all the room gets it when nobody else has any.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"

#include <cstddef>
#include <deque>
#include <optional>

namespace zabd::net {

class FrameRoom {
public:
    explicit FrameRoom(std::size_t bytes_max) : bytes_max_(bytes_max) {}
    void resize(std::size_t bytes_max) { bytes_max_ = bytes_max; }

    struct Share {
        ConnectionId connection;
        std::size_t bytes;
    };
    void ask(Share share) { waiting_.push_back(share); }
    /// The next share that fits, which counts as taken. `used`: by complete frames that the owner still holds.
    [[nodiscard]] std::optional<Share> grant(std::size_t used) {
        if (waiting_.empty() || used > bytes_max_) return std::nullopt;
        const auto share = waiting_.front();
        if (taken_ != 0 && used + taken_ + share.bytes > bytes_max_) return std::nullopt;
        waiting_.pop_front();
        taken_ += share.bytes;
        return share;
    }
    void give_back(std::size_t bytes) {
        ZABD_ASSERT(bytes <= taken_);
        taken_ -= bytes;
    }
    [[nodiscard]] bool is_wanted() const { return !waiting_.empty(); }

private:
    std::size_t bytes_max_;
    std::size_t taken_ = 0;
    std::deque<Share> waiting_;
};

}  // namespace zabd::net
