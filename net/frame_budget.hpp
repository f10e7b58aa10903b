// The memory budget for partly received large frames, so that many concurrent uploads cannot exhaust memory.
//
// Rules     A connection reserves the full size of such a frame before it reads more, and releases it when the frame is
//           complete. Connections that must wait are not read, and get their reservations in FIFO order.
//
// A frame that exceeds the whole budget is admitted when there is no other reservation.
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
    /// Grants the oldest request, if it fits. `used`: the bytes of complete frames that the owner still holds.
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
