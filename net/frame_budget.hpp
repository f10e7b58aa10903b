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

class FrameBudget {
public:
    explicit FrameBudget(std::size_t bytes_max) : bytes_max_(bytes_max) {}
    void resize(std::size_t bytes_max) { bytes_max_ = bytes_max; }

    struct Reservation {
        ConnectionId connection;
        std::size_t bytes;
    };
    void request(Reservation reservation) { waiting_.push_back(reservation); }
    /// The next share that fits, which counts as taken. `used`: by complete frames that the owner still holds.
    [[nodiscard]] std::optional<Reservation> grant(std::size_t used) {
        if (waiting_.empty() || used > bytes_max_) return std::nullopt;
        const auto reservation = waiting_.front();
        if (reserved_ != 0 && used + reserved_ + reservation.bytes > bytes_max_) return std::nullopt;
        waiting_.pop_front();
        reserved_ += reservation.bytes;
        return reservation;
    }
    void release(std::size_t bytes) {
        ZABD_ASSERT(bytes <= reserved_);
        reserved_ -= bytes;
    }
    [[nodiscard]] bool has_waiters() const { return !waiting_.empty(); }

private:
    std::size_t bytes_max_;
    std::size_t reserved_ = 0;
    std::deque<Reservation> waiting_;
};

}  // namespace zabd::net
