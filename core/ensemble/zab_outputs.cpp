#include "core/ensemble/zab_outputs.hpp"

#include <string>

namespace zabd::core {

void ZabOutputs::execute(zab::SendPacket& send, Outputs& out) {
    peers_.send(send.link, send.packet, out);
    const auto type = send.packet.type;
    auto& counters = core_.status.counters;
    if (type == wire::PacketType::kDiff || type == wire::PacketType::kTrunc) ++counters.syncs_log;
    if (type == wire::PacketType::kSnap) ++counters.syncs_snapshot;
    router_.leader().note_sent(send, out);
}

void ZabOutputs::execute(zab::AnswerPing& ping, Outputs& out) {
    // A learner that sends its touches unasked (zab::ReportTouches) answers with an empty list.
    auto touches = core_.zab().reports_touches() ? Bytes::copy_of("") : core_.sessions.take_report();
    peers_.send(ping.link, {wire::PacketType::kPing, ping.zxid, std::move(touches)}, out);
}

void ZabOutputs::execute(zab::PacketForCore& from, Outputs& out) {
    if (const auto& packet = from.packet; packet.type == wire::PacketType::kCheckLine) {
        out.items.emplace_back(CheckLine{from.link, packet.zxid.value, std::string(packet.data.view())});
        return;
    }
    router_.on(std::move(from), out);
}

void ZabOutputs::execute(zab::LearnerChanged& changed, Outputs& out) {
    router_.leader().on(changed);
    const auto* what = changed.up_to_date ? " is up to date" : " is gone";
    core_.log(Event::Kind::kPeer, zab::server_name(changed.server) + what, out);
}

void ZabOutputs::execute(zab::ReceiveSnapshot& receive, Outputs&) {
    peers_.receive_snapshot(receive, [this](SessionId session) {
        return core_.zab().hard_state().mixed() || core_.sessions.table().has_zookeeper_password(session);
    });
}

void ZabOutputs::execute(zab::DropSnapshot&, Outputs& out) {
    peers_.drop_snapshot(out);
    core_.pipeline.abandon_if_evicted();
}

}  // namespace zabd::core
