// I-STUCK: a server does not go on for ever with what cannot work.
//   1. A member whose disk takes no more records stops serving: after syncLimit, and at the latest after twice that.
//      Only the time in which its process runs counts.
//   2. One write breaks a learner's link to its leader a few times at most.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>
#include <optional>
#include <utility>

namespace zabd::sim {

class StuckChecker final : public Checker {
public:
    explicit StuckChecker(const core::Options& options) : sync_ticks_(options.zab.sync_limit) {}

    void on_recovery(const Recovery& recovery, const Model&) override {
        sync_limit_ = recovery.options.zab.tick * sync_ticks_;
    }
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_packet_sent(ServerId server, ServerId, const wire::QuorumPacket& packet, const DiskFacts&) override;
    void on_paused(ServerId) override { last_stalled_batch_.reset(); }
    void on_down(ServerId) override { end_stall(); }

private:
    void end_stall() {
        stalled_ = Millis(0);
        last_stalled_batch_.reset();
    }

    const int sync_ticks_;  // as configured: a planted bug may change the server's own
    Millis sync_limit_{0};
    Zxid durable_;
    Millis stalled_{0};
    std::optional<Instant> last_stalled_batch_;  // by the server's clock; nullopt after a pause
    bool link_broken_ = false;
    std::map<SessionId, Xid> first_on_link_;
    std::map<std::pair<SessionId, Xid>, int> forwarded_;  // how often a link broke that began with this request
};

}  // namespace zabd::sim
