#include "core/ensemble/election_messages.hpp"

#include "wire/alive.hpp"
#include "wire/election_packets.hpp"
#include "wire/member_report.hpp"
#include "zab/election/bootstrap.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {

void ElectionMessages::on(const ElectionFrame& frame, Outputs& out) {
    auto payload = frame.payload;
    const bool of_member = !frame.stranger && !core_.pipeline.standalone();
    if (of_member && payload.starts_with(wire::kHeartbeatMark))
        return core_.pipeline.step_zab(zab::HeartbeatReceived{frame.from, payload.substr(wire::kHeartbeatMark.size())},
                                       out);
    const auto report = wire::cut_report(payload);
    auto notification = wire::decode_notification(payload);
    if (report ? report->too_old : notification && notification->too_old()) {
        too_old_.insert(frame.from);
        return core_.log(Event::Kind::kPeerLacksFeature,
                         zab::server_name(frame.from) + " " + zab::too_old_text(report.has_value()), out);
    }
    if (report || (notification && !notification->zabd)) too_old_.erase(frame.from);
    if (report && of_member) {
        if (report->from != frame.from) {
            out.items.emplace_back(WrongPeer{frame.from, report->from});
            return;
        }
        core_.pipeline.step_zab(zab::ReportReceived{frame.from, *report}, out);
    }
    if (!notification) return;
    const bool votes_with_us =
        of_member && !core_.zab().stands_aside() && core_.zab().members().joint().votes(core_.options.zab.self);
    if (!votes_with_us && zab::might_found_ensemble(*notification) && core_.zab().hard_state().has_history)
        send_notice(frame.from, zab::data_notice(), frame.stranger, out);
    if (core_.pipeline.standalone()) return;
    core_.pipeline.step_zab(zab::ElectionMessage{frame.from, std::move(*notification), frame.stranger}, out);
}

void ElectionMessages::send(const zab::SendNotification& send, Outputs& out) const {
    if (send.unauthenticated) return send_notice(send.to.front(), send.notification, true, out);
    const auto notification = wire::encoded_notification(send.notification);
    for (const auto to : send.to) send_frame(to, too_old_.contains(to) ? std::string_view() : notification, out);
}

void ElectionMessages::send(const zab::SendHeartbeat& send, Outputs& out) {
    const auto begin = out.bytes.size();
    out.bytes.append(wire::kHeartbeatMark).append(send.data.view());
    out.items.emplace_back(
        SendElection{.to = send.to, .begin = begin, .size = out.bytes.size() - begin, .if_idle = true});
}

void ElectionMessages::send_frame(ServerId to, std::string_view notification, Outputs& out) const {
    const auto begin = out.bytes.size();
    auto report = core_.zab().peer_reports().report_for(to);
    report.plaintext = plaintext_;
    report.timing = core_.zab().round_trips().timing_for(core_.now.monotonic, to);
    out.bytes.append(notification).append(wire::report_trailer(report));
    out.items.emplace_back(SendElection{to, begin, out.bytes.size() - begin, notification.empty()});
}

void ElectionMessages::send_notice(ServerId to, const wire::Notification& notice, bool stranger, Outputs& out) {
    const auto begin = out.bytes.size();
    out.bytes.append(wire::encoded_notification(notice));
    out.items.emplace_back(SendElection{
        .to = to, .begin = begin, .size = out.bytes.size() - begin, .if_idle = true, .stranger = stranger});
}

void ElectionMessages::report_if_due(Outputs& out) {
    if (core_.pipeline.standalone() || core_.now.monotonic < report_at_) return;
    report_at_ = core_.now.monotonic + zab::kReportInterval;
    // The others remember this state, and take a member that restarts with less for a stale copy.
    const auto durable = core_.pipeline.durable_state();
    const auto& samples = core_.machine().digests().samples();
    const auto end = std::ranges::upper_bound(samples, durable.zxid, {}, &DigestSample::zxid);
    zab::LocalDigests own{{samples.begin(), end}, corrupt_, core_.memory_budget.report()};
    own.digests.push_back(durable);
    core_.pipeline.step_zab(own, out);
}

}  // namespace zabd::core
