#include "tests/sim/checkers/timelines.hpp"

#include "zab/branches.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {

void TimelinesChecker::on_appended(ServerId server, Zxid zxid, const Timelines& stored, const Timelines& asked) {
    const auto writer = zab::writer_of(stored, zxid);
    const bool aged_out = stored.size() == kTimelinesMax && zxid < stored.front().first;
    const bool missing = writer == TimelineId::kNone && all_keep_timelines_ && !aged_out;
    if (missing || writer != zab::writer_of(asked, zxid))
        violated("I-TIMELINE",
                 fmt::format("server {} logs {:#x} before its timeline is on disk", number(server), zxid.value));
    if (writer != TimelineId::kNone && writers_.try_emplace(zxid, writer).first->second != writer)
        violated("I-TIMELINE",
                 fmt::format("server {} logs {:#x} under another timeline than others", number(server), zxid.value));
}

void TimelinesChecker::on_notification_sent(ServerId server, const wire::Notification& said) {
    if (said.zabd) check(server, said.zabd->branch);
}

void TimelinesChecker::on_batch_end(const BatchEnd& end, const Model&) {
    if (end.history.snapshots_are_provisional) all_keep_timelines_ = false;
    const auto& stored = end.disk.hard_state.timelines;
    if (!stored.empty() && std::exchange(newest_stored_[end.server], stored.back().id) != stored.back().id)
        check_disk(end.server, end.disk, Zxid{});
}

void TimelinesChecker::on_recovery(const Recovery& recovery, const Model&) {
    check_disk(recovery.server, recovery.disk, recovery.zxid);
}

void TimelinesChecker::check_disk(ServerId server, const DiskFacts& disk, Zxid applied) {
    const auto& state = disk.hard_state;
    check(server, {state.timelines, disk.log_durable, state.provisional ? Zxid{} : applied});
}

void TimelinesChecker::check(ServerId server, const Branch& branch) {
    const auto is_same = [&](const auto& one) { return one.second.last == branch.last && one.second == branch; };
    if (branch.timelines.empty() || std::any_of(seen_.rbegin(), seen_.rend(), is_same)) return;
    for (const auto& [other, earlier] : seen_)
        if (zab::compare(branch, earlier) == zab::Relation::kForked)
            violated("I-FORK", fmt::format("server {} with {} counts as forked from server {} with {}", number(server),
                                           zab::branch_text(branch), number(other), zab::branch_text(earlier)));
    seen_.emplace_back(server, branch);
}

}  // namespace zabd::sim
