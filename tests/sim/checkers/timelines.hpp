// I-FORK: a world with one history has no fork. No two branches that servers announce or have on their disks compare as
// forked, however old one of them is.
// I-TIMELINE: a record enters a log only when the timeline that wrote it is on that disk, and all servers name the same
// one. Beside ZooKeeper they may name none.
#pragma once

#include "tests/sim/checkers/checker.hpp"

#include <map>
#include <utility>
#include <vector>

namespace zabd::sim {

class TimelinesChecker final : public Checker {
public:
    void on_proposed(const History::Record& record) override { writers_.erase(record.header.zxid); }
    void on_appended(ServerId server, Zxid zxid, const Timelines& stored, const Timelines& asked) override;
    void on_notification_sent(ServerId server, const wire::Notification& said) override;
    void on_batch_end(const BatchEnd& end, const Model& model) override;
    void on_recovery(const Recovery& recovery, const Model& model) override;

private:
    void check_disk(ServerId server, const DiskFacts& disk, Zxid applied);
    void check(ServerId server, const Branch& branch);

    bool all_keep_timelines_ = true;
    std::map<Zxid, TimelineId> writers_;
    std::map<ServerId, TimelineId> newest_stored_;
    std::vector<std::pair<ServerId, Branch>> seen_;
};

}  // namespace zabd::sim
