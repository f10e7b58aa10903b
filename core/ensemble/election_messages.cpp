#include "core/ensemble/election_messages.hpp"

#include "wire/election_packets.hpp"
#include "wire/member_report.hpp"

#include <utility>

namespace zabd::core {

void ElectionMessages::on(const ElectionFrame& frame, Outputs& out) {
    auto payload = frame.payload;
    if (const auto report = wire::cut_report(payload))
        core_.pipeline.step_zab(zab::ReportReceived{frame.from, *report}, out);
    auto notification = wire::decode_notification(payload);
    if (!notification) return;
    if (!notification->too_old())
        return core_.pipeline.step_zab(zab::ElectionMessage{frame.from, std::move(*notification)}, out);
    out.items.emplace_back(Event{Event::Kind::kPeerRefused, SessionId::kNone, core_.zxid_applied(),
                                 zab::server_name(frame.from) + " " + zab::kTooOld});
}

void ElectionMessages::send(const zab::SendNotification& send, Outputs& out) const {
    const auto notification = wire::encoded_notification(send.notification);
    for (const auto to : send.to) send_frame(to, notification, out);
}

void ElectionMessages::send_frame(ServerId to, std::string_view notification, Outputs& out) const {
    const auto begin = out.bytes.size();
    out.bytes.append(notification).append(wire::report_trailer(core_.zab().review().report_for(to)));
    out.items.emplace_back(SendElection{to, begin, out.bytes.size() - begin, notification.empty()});
}

void ElectionMessages::review_if_due(Outputs& out) {
    if (core_.pipeline.alone() || core_.now.monotonic < review_at_) return;
    review_at_ = core_.now.monotonic + zab::kReviewRound;
    const auto& machine = core_.pipeline.machine();
    const auto& samples = machine.digests().samples();
    zab::OwnData own{{samples.begin(), samples.end()}, damaged_, core_.pipeline.proposer().state_room().shares()};
    own.digests.push_back({core_.zxid_applied(), machine.figures().digest});
    core_.pipeline.step_zab(own, out);
}

}  // namespace zabd::core
