#include "tests/sim/degraded/survival.hpp"

#include "tests/sim/degraded/load_client.hpp"
#include "tests/sim/degraded/scale.hpp"

#include <algorithm>
#include <utility>

namespace zabd::sim::degraded {

void SurvivalChecker::on_client_connected(ClientId client, SessionId session) {
    owners_[session] = client;
    connected_[client] = true;
}

void SurvivalChecker::on_client_disconnected(ClientId client) {
    if (!judged(client)) return;
    const auto server = number(course_.member_of(client).id());
    const auto found = connected_.find(client);
    if (found == connected_.end()) {
        if (course_.now() > course_.calm_since() + 2 * course_.lasting_lag())
            findings_.add("I-ADMIT", fmt::format("client {} gets no session from server {}", client, server));
        return;
    }
    const auto timeout = course_.plan().clients[client].timeout;
    if (std::exchange(found->second, false) && !excused(client, std::min(timeout * 3 / 10, kSyncLimit)))
        findings_.add("I-HELD", fmt::format("client {} with a timeout of {} s loses its connection to server {}",
                                            client, timeout / seconds(1), server));
}

void SurvivalChecker::on_committed(const Committed& committed, const Model&) {
    if (!committed.first || !course_.running()) return;
    for (const auto& event : committed.outcome.events)
        if (event.type == wire::EventType::kNodeDeleted && event.path.starts_with(kTtlPrefix))
            findings_.add("I-TTL", fmt::format("{} is deleted before its owner can refresh it", event.path));

    const auto& header = committed.record.header;
    const auto owner = owners_.find(header.session);
    if (header.type != wire::OpCode::kCloseSession || owner == owners_.end()) return;
    const auto client = owner->second;
    const auto timeout = course_.plan().clients[client].timeout;
    if (judged(client) && !excused(client, timeout / 2))
        findings_.add("I-ALIVE", fmt::format("session {:#x} of live client {} expires, with a timeout of {} s",
                                             number(header.session), client, timeout / seconds(1)));
}

bool SurvivalChecker::judged(ClientId client) const {
    const auto& plan = course_.plan();
    return course_.running() && !course_.dead(client) && plan.keeps_up(plan.clients[client].place);
}

bool SurvivalChecker::excused(ClientId client, Duration length) const {
    const auto& plan = course_.plan();
    const auto recovery = plan.recovery_time() + course_.lasting_lag();
    const auto aftermath = recovery + plan.clients[client].timeout + kTickTime + plan.drain_time();
    return std::ranges::any_of(course_.incidents(), [&](const Incident& incident) {
        return incident.length + recovery >= length && course_.now() <= incident.end() + aftermath;
    });
}

}  // namespace zabd::sim::degraded
