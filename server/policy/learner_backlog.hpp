// Counts the bytes that a learner has received but not yet written. Its leader sends as fast as the link allows, and
// waits only for a quorum. So the learner applies backpressure: it stops reading while the backlog is too large.
//
// Effects   none.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <deque>

namespace zabd::server {

class LearnerBacklog {
public:
    static constexpr std::uint64_t kRecordBytes = 128;  // in memory, besides the transaction

    void note_record(Zxid zxid, std::uint64_t txn_bytes) {
        if (groups_.empty() || groups_.back().bytes >= kGroupBytes) groups_.emplace_back();
        groups_.back().last = zxid;
        groups_.back().bytes += kRecordBytes + txn_bytes;
        bytes_ += kRecordBytes + txn_bytes;
    }
    void note_durable(Zxid zxid) {
        for (; !groups_.empty() && groups_.front().last <= zxid; groups_.pop_front()) bytes_ -= groups_.front().bytes;
    }
    /// Too high by one group at most.
    [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
    static constexpr std::uint64_t kGroupBytes = 64 << 10;
    struct Group {
        Zxid last;
        std::uint64_t bytes = 0;
    };
    std::deque<Group> groups_;
    std::uint64_t bytes_ = 0;
};

}  // namespace zabd::server
