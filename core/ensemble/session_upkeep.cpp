#include "core/ensemble/session_upkeep.hpp"

#include "wire/attachment.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

/// The new leader has given every session its full timeout. So a learner revalidates each session that misses
/// heartbeats with the time that the session has left, and ignores the answer. It skips this if the leader is ZooKeeper,
/// which would set that short timeout again whenever a report is overdue.
void SessionUpkeep::begin_serving(AttachmentsSeen seen, Outputs& out) {
    auto& sessions = core_.sessions;
    sessions.begin_serving({.leads = role_.leads(), .saw_all_attachments = seen == AttachmentsSeen::kAll});
    uptime_ = core_.zab().uptime();  // the time since the last batch was spent without a role
    if (role_.leads() || !core_.zab().reports_touches()) return;
    for (const auto& left : sessions.own().with_missed_heartbeats(sessions.clock()))
        router_.revalidate({left, wire::Revalidation::Claim{.resumes = true}}, ConnectionId::kNone, out);
}

void SessionUpkeep::applied(const wire::TxnHeader& header, Outputs& out) {
    if (header.type != wire::OpCode::kError || !core_.sessions.table().is_open(header.session)) return;
    const auto member = wire::attached_member(header, core_.machine().changes().results.front().error);
    if (!member) return;
    core_.sessions.attach(header.session, {*member, header.zxid});
    if (member != core_.options.zab.self) clients_.session_moved(header.session, out);
}

Millis SessionUpkeep::time_passed(Outputs& out) {
    // A learner that takes long to catch up reports too, so that its waiting clients keep their sessions.
    const bool reports = role_.serving() || core_.now.monotonic - role_.unserved_since() > kLeaseMin;
    if (reports && core_.zab().reports_touches() && core_.now.monotonic >= report_at_) {
        report_at_ = core_.now.monotonic + std::min(core_.options.zab.tick / 2, session::Tracker::kReportIntervalMax);
        core_.pipeline.step_zab(zab::ReportTouches{core_.sessions.take_report()}, out);
    }
    const auto passed = core_.zab().uptime() - uptime_;
    uptime_ += passed;
    if (passed == Millis(0) || !clients_can_be_heard()) return Millis(0);
    core_.sessions.advance_clock(passed);
    return passed;
}

bool SessionUpkeep::clients_can_be_heard() const {
    const auto& zab = core_.zab();
    if (!role_.serving()) return false;
    if (role_.leads()) return zab.hears_quorum();
    return !zab.partitioned() && core_.now.monotonic - zab.confirmed_at() <= kLeaseMin;
}

void SessionUpkeep::check_deadlines(Outputs& out) {
    if (!may_expire()) return;
    const bool deferred = core_.sessions.has_expired();
    core_.sessions.find_expired();
    if (!deferred) expire(out);
}

void SessionUpkeep::expire(Outputs& out) {
    while (has_work() && core_.work.may_continue(WorkKind::kExpiry)) {
        const auto session = core_.sessions.take_expired();
        if (!session) return;
        out.items.emplace_back(Event{Event::Kind::kSessionExpired, *session, core_.zxid_applied(), {}});
        core_.pipeline.submit({.session = *session, .time = core_.now.wall}, Proposer::CloseSession{}, out);
    }
}

}  // namespace zabd::core
