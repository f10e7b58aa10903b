#include "tests/sim/degraded/expiry.hpp"

#include "tests/sim/degraded/scale.hpp"

#include <algorithm>

namespace zabd::sim::degraded {

void ExpiryChecker::on_committed(const Committed& committed, const Model&) {
    const auto& header = committed.record.header;
    if (header.type == wire::OpCode::kCloseSession) sessions_.erase(header.session);
}

void ExpiryChecker::on_batch_end(const BatchEnd&, const Model&) {
    constexpr Duration kSampleInterval = milliseconds(20);
    const auto passed = course_.now() - sampled_;
    if (passed < kSampleInterval) return;
    sampled_ = course_.now();
    for (auto& [id, session] : sessions_) {
        if (!course_.dead(session.client) || !course_.serves(course_.member_of(session.client))) continue;
        session.age += passed;
        if (session.age > age_max(session.client))
            findings_.add("I-EXPIRY", fmt::format("session {:#x} of dead client {} is open after {} ms of serving",
                                                  number(id), session.client, session.age / milliseconds(1)));
    }
}

Duration ExpiryChecker::age_max(ClientId client) const {
    const auto& plan = course_.plan();
    const auto timeout = plan.clients[client].timeout;
    const bool doubt = !plan.keeps_up(plan.clients[client].place) ||
                       std::ranges::any_of(course_.incidents(), [&](const Incident& incident) {
                           const bool affected = !incident.stalled || incident.stalled == &course_.member_of(client);
                           return affected && incident.length + kSilence > kTickTime;
                       });
    return timeout * (doubt ? 5 : 3) / 2 + kSilence + 2 * kTickTime + 2 * plan.drain_time();
}

}  // namespace zabd::sim::degraded
