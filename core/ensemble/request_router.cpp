#include "core/ensemble/request_router.hpp"

#include "znode/write_requests.hpp"

#include <utility>

namespace zabd::core {

void RequestRouter::submit(const Requester& requester, wire::OpCode op, std::string_view body, Outputs& out) {
    if (role_.leads()) return leader_requests_.propose(requester, op, body, out);
    forwarding_.forward(requester, op, body, out);
}

bool RequestRouter::has_log_space_for(wire::OpCode op, std::size_t bytes) const {
    if (op == wire::OpCode::kCloseSession) return true;
    if (role_.leads()) return core_.pipeline.proposer().has_log_space(LogUse::kWrite, bytes);
    return !(forwarding_.leader_refuses() && core_.pipeline.proposer().log_space().limited());
}

bool RequestRouter::leader_can_parse(wire::OpCode op, std::string_view body) const {
    return !role_.may_follow_zookeeper() || znode::zookeeper_can_parse(op, body);
}

void RequestRouter::revalidate(wire::Revalidation revalidation, ConnectionId connection, Outputs& out) {
    revalidations_.sent(revalidation.touch.session, connection);
    if (!role_.records_attachments()) revalidation.claim.reset();
    auto encoded = wire::encoded_revalidation(revalidation);
    if (role_.leads()) return leader_requests_.revalidate(std::move(encoded), out);
    forwarding_.revalidate(std::move(encoded), out);
}

void RequestRouter::confirm_syncs(Outputs& out) {
    if (!has_syncs_to_confirm()) return;
    if (role_.leads()) return leader_requests_.confirm_syncs(out);
    forwarding_.confirm_syncs(out);
}

void RequestRouter::update_windows() {
    forwarding_.time_passed(pressure_percent_);
    leader_requests_.time_passed(pressure_percent_);
}

void RequestRouter::on(const Backpressure& pressure) {
    pressure_percent_ = pressure.percent;
    update_windows();
}

void RequestRouter::on(zab::PacketForCore&& from, Outputs& out) {
    if (from.link == role_.leader_link()) return forwarding_.handle_answer(from.packet, out);
    leader_requests_.on(std::move(from), out);
}

void RequestRouter::applied(const wire::TxnHeader& header) {
    forwarding_.applied(header);
    leader_requests_.applied(header);
}

void RequestRouter::stop_serving() {
    core_.pipeline.discard_proposals();
    revalidations_ = {};
    syncs_.clear();
    forwarding_.stop_serving();
    leader_requests_.stop_serving();
}

}  // namespace zabd::core
