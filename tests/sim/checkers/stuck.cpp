#include "tests/sim/checkers/stuck.hpp"

#include "tests/sim/packet_tap.hpp"

#include <fmt/format.h>

namespace zabd::sim {

void StuckChecker::on_batch_end(const BatchEnd& end, const Model&) {
    const bool progress = std::exchange(durable_, end.disk.log_durable) != end.disk.log_durable;
    const bool member = end.status.state != core::ServerState::kStandalone;
    if (progress || !member || !has_role(end.status) || durable_ >= end.status.zxid_proposed) return end_stall();
    if (const auto last = std::exchange(last_stalled_batch_, end.now.monotonic)) stalled_ += end.now.monotonic - *last;
    if (stalled_ > 2 * sync_limit_ + Millis(1000))
        violated("I-STUCK", fmt::format("server {} serves, and its disk has taken no record for {} ms",
                                        number(end.server), stalled_.count()));
}

void StuckChecker::on_packet_sent(ServerId server, ServerId, const wire::QuorumPacket& packet, const DiskFacts&) {
    constexpr int kTimesMax = 10;  // it is not suspected while a write before it is lost as well
    if (packet.type == wire::PacketType::kFollowerInfo || packet.type == wire::PacketType::kObserverInfo) {
        link_broken_ = false;
        first_on_link_.clear();
    }
    if (packet.type != wire::PacketType::kRequest) return;
    const auto request = wire::decode_request(packet.data.view());
    if (!request) return;
    const auto first = first_on_link_.try_emplace(request->session, request->xid).first->second;
    if (!is_poison(packet) || std::exchange(link_broken_, true)) return;
    if (++forwarded_[{request->session, first}] > kTimesMax)
        violated("I-STUCK", fmt::format("server {} sends xid {} of session {:#x} more than {} times", number(server),
                                        request->xid, number(request->session), kTimesMax));
}

}  // namespace zabd::sim
