// What this server has proposed and not yet applied: how much, and which sessions it opens and closes.
//
// Order     proposals are added and applied in the order of their zxids, and none is left out.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"

#include <cstddef>
#include <cstdint>
#include <set>

namespace zabd::core {

class Proposals {
public:
    struct Proposal {
        Zxid zxid{};
        std::uint64_t log_bytes = 0;     // upper bound of what its record takes in the log
        std::uint64_t growth_bytes = 0;  // and of what it adds to the state
        bool unlisted = false;           // it deletes nodes that it does not name
    };

    void add(Proposal proposal) {
        ZABD_ASSERT(!last_is_unlisted() && (queue_.empty() || queue_.back().zxid < proposal.zxid));
        log_bytes_ += proposal.log_bytes;
        growth_bytes_ += proposal.growth_bytes;
        queue_.push_back(Proposal(proposal));
    }
    /// It may be a transaction of an earlier leader.
    void applied(Zxid zxid) {
        if (!queue_.empty() && queue_.front().zxid == zxid) {
            log_bytes_ -= queue_.front().log_bytes;
            growth_bytes_ -= queue_.front().growth_bytes;
            queue_.pop_front();
        }
        ZABD_ASSERT(queue_.empty() || queue_.front().zxid > zxid);
    }

    [[nodiscard]] std::size_t size() const { return queue_.size(); }
    [[nodiscard]] const Proposal& back() const { return queue_.back(); }
    [[nodiscard]] std::uint64_t log_bytes() const { return log_bytes_; }
    [[nodiscard]] std::uint64_t growth_bytes() const { return growth_bytes_; }
    /// Then none may be added.
    [[nodiscard]] bool last_is_unlisted() const { return !queue_.empty() && queue_.back().unlisted; }

    std::set<SessionId> opening;
    std::set<SessionId> closing;

private:
    Ring<Proposal> queue_;
    std::uint64_t log_bytes_ = 0;
    std::uint64_t growth_bytes_ = 0;
};

}  // namespace zabd::core
