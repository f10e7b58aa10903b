// Decides when a learner stops reading its leader's link, because the leader sends faster than the disk writes.
// PeerShell and the simulator execute these decisions.
//
// Use       After a turn of input, if reading() and full(), call poll() every kPollInterval until it returns false.
// Rules     While the link is not read, the core gets empty input, so that the leader does not time out. That ends
//           after kKeepAliveMax: a disk that stays full or hangs must not pin the leader's snapshot and log for ever.
// Effects   none.
#pragma once

#include "base/assert.hpp"
#include "base/time.hpp"
#include "core/core.hpp"
#include "server/policy/learner_backlog.hpp"

#include <cstdint>
#include <optional>

namespace zabd::server {

class LeaderThrottle {
public:
    static constexpr Millis kPollInterval{5};
    static constexpr Millis kKeepAliveMax{30'000};

    struct Written {
        Zxid zxid_durable{};
        std::uint64_t install_queue_bytes = 0;  // of a snapshot's images that still wait
    };

    /// For records and a snapshot's images together.
    void set_limit(std::uint64_t bytes) { bytes_max_ = bytes; }
    void on_dialled(LinkId link) {
        ZABD_ASSERT(link != LinkId::kNone);
        link_ = link;
        backlog_ = {};
    }
    /// For any link.
    void on_closed(LinkId link) {
        if (link == link_) link_ = LinkId::kNone;
    }
    void note_record(const core::AppendToLog& record) {
        if (link_ != LinkId::kNone) backlog_.note_record(record.zxid, record.txn.size());
    }

    /// kNone: this server has no leader.
    [[nodiscard]] LinkId leader_link() const { return link_; }
    [[nodiscard]] bool reading() const { return link_ != LinkId::kNone && !held_since_; }
    [[nodiscard]] bool full(const Written& written) {
        if (link_ == LinkId::kNone) return false;
        backlog_.note_durable(written.zxid_durable);
        return backlog_.bytes() + written.install_queue_bytes >= bytes_max_;
    }
    /// True: do not read the link until the next poll.
    [[nodiscard]] bool poll(const Written& written, Instant now) {
        if (!full(written)) {
            held_since_.reset();
        } else if (!held_since_) {
            held_since_ = now;
        }
        return held_since_.has_value();
    }
    /// The input for the core between two polls.
    [[nodiscard]] std::optional<core::PeerBytes> keep_alive(Instant now) const {
        ZABD_ASSERT(held_since_.has_value());
        if (link_ == LinkId::kNone || now - *held_since_ >= kKeepAliveMax) return std::nullopt;
        return core::PeerBytes{link_, ""};
    }

private:
    LinkId link_ = LinkId::kNone;
    LearnerBacklog backlog_;
    std::uint64_t bytes_max_ = UINT64_MAX;
    std::optional<Instant> held_since_;
};

}  // namespace zabd::server
