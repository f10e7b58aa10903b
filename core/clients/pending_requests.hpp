// A client's requests that were admitted and are not answered yet, oldest first, and their sums.
//
// Owner     Only RequestOrder changes them.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "wire/error_codes.hpp"
#include "wire/opcodes.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace zabd::core {

/// One request.
struct PendingRequest {
    enum class For : std::uint8_t {
        kWrite,    // until its transaction is applied
        kBarrier,  // a sync, or a read that must not be stale: until its group has passed (syncs.hpp)
        kTurn,     // until the requests before it are answered
        kRefusal,  // the same; then it is refused with `error`
    } what = For::kTurn;
    /// kWrite, kBarrier: the leader that was asked is lost, so the next leader has to be asked again.
    bool lost = false;
    std::uint8_t suspected = 0;  // kWrite: see LostWrites
    Xid xid = 0;
    wire::OpCode op = wire::OpCode::kNotification;
    wire::ErrorCode error = wire::ErrorCode::kOk;
    std::uint32_t bytes = 0;  // kWrite: of its frame. Else: its ReadSize
    std::uint64_t group = 0;  // kBarrier: see Syncs. kWrite: see LostWrites
    Instant since{};
    std::string frame{};  // empty for a write on a standalone server, unless the audit log needs it
};

class PendingRequests {
public:
    [[nodiscard]] bool empty() const { return queue_.empty(); }
    [[nodiscard]] std::size_t size() const { return queue_.size(); }
    [[nodiscard]] const PendingRequest& front() const { return queue_.front(); }
    [[nodiscard]] auto begin() const { return queue_.begin(); }
    [[nodiscard]] auto end() const { return queue_.end(); }

    [[nodiscard]] bool has_lost() const { return lost_ != 0; }
    [[nodiscard]] bool has_barrier() const { return barriers_ != 0; }
    [[nodiscard]] std::size_t frame_bytes() const { return frame_bytes_; }
    /// The sum of ReadSize over the reads.
    [[nodiscard]] std::size_t promised_bytes() const { return promised_bytes_; }
    /// Of the largest write since the queue was last empty.
    [[nodiscard]] std::size_t write_bytes_max() const { return write_bytes_max_; }

    void check_invariants() const {
        ZABD_ASSERT(!empty() || promised_bytes_ + frame_bytes_ == 0);
        ZABD_ASSERT(std::ranges::count(queue_, true, &PendingRequest::lost) == lost_);
        ZABD_ASSERT(std::ranges::count(queue_, PendingRequest::For::kBarrier, &PendingRequest::what) == barriers_);
    }

private:
    friend class RequestOrder;
    friend class LostWrites;  // a part of it

    void push(PendingRequest&& waiting) {
        frame_bytes_ += waiting.frame.size();
        if (waiting.what == PendingRequest::For::kWrite)
            write_bytes_max_ = std::max(write_bytes_max_, std::exchange(waiting.bytes, 0));
        promised_bytes_ += waiting.bytes;
        if (waiting.what == PendingRequest::For::kBarrier) ++barriers_;
        queue_.push_back(std::move(waiting));
    }
    PendingRequest pop() {
        auto front = queue_.pop_front();
        frame_bytes_ -= front.frame.size();
        promised_bytes_ -= front.bytes;
        if (front.lost) --lost_;
        if (front.what == PendingRequest::For::kBarrier) --barriers_;
        if (queue_.empty()) write_bytes_max_ = 0;
        return front;
    }
    void set_lost(PendingRequest& waiting, bool lost) {
        if (std::exchange(waiting.lost, lost) != lost) lost_ += lost ? 1 : -1;
    }

    Ring<PendingRequest, 32> queue_;
    std::int32_t lost_ = 0;
    std::int32_t barriers_ = 0;
    std::uint32_t write_bytes_max_ = 0;
    std::size_t frame_bytes_ = 0;
    std::size_t promised_bytes_ = 0;
};

}  // namespace zabd::core
