// I-WORK: a batch of the core is short. Judged by what can be seen from outside, not by the core's own count:
//   1. It applies no more transactions than its work allows.
//   2. It sends events to no more clients than that, apart from those that it answers or closes.
//   3. The end of a session with more ephemerals than that takes several batches.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <set>

namespace zabd::sim {

class WorkChecker final : public Checker {
public:
    explicit WorkChecker(const core::Options& options);

    void on_committed(const Committed& committed, const Model& model) override;
    void on_event(ConnectionId connection, Zxid, const wire::WatcherEvent&, const Asked*, const Model&) override {
        batch_.told.insert(connection);
    }
    void on_reply(const Reply& reply, const Model&) override { batch_.excused.insert(reply.connection); }
    void on_closed(ConnectionId connection) override { batch_.excused.insert(connection); }
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_recovery(const Recovery&, const Model&) override {
        batch_ = {};
        judged_ = false;
    }

private:
    const std::uint64_t work_max_;
    struct Batch {
        std::size_t transactions = 0;
        std::size_t ephemerals = 0;  // the most that one of them has removed
        std::set<ConnectionId> told;
        std::set<ConnectionId> excused;
    } batch_;
    bool judged_ =
        false;  // the server has served before this batch. A snapshot or a recovery takes as long as it takes
    bool was_consistent_ = true;
};

}  // namespace zabd::sim
