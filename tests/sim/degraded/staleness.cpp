#include "tests/sim/degraded/staleness.hpp"

#include "tests/sim/degraded/scale.hpp"

#include <algorithm>

namespace zabd::sim::degraded {

void StalenessChecker::on_committed(const Committed& committed, const Model&) {
    if (committed.first) committed_[committed.record.header.zxid] = course_.now();
}

void StalenessChecker::on_reply(const Reply& reply, const Model&) {
    constexpr Duration kAgeMax = kSyncLimit + seconds(3);
    if (expects_txn(reply.asked.op) || reply.asked.op == wire::OpCode::kPing) return;
    const auto next = committed_.upper_bound(reply.header.zxid);
    if (next == committed_.end()) return;
    const auto overwritten = next->second;
    auto age = course_.now() - overwritten;
    for (const auto& incident : course_.incidents())
        if (incident.stalled && incident.stalled->id() == reply.server)
            age -= std::clamp(incident.end() - overwritten, Duration(0), incident.length);
    if (age > kAgeMax)
        findings_.add("I-STALE", fmt::format("server {} answers a read at {:#x}, which was overwritten {} ms ago",
                                             number(reply.server), reply.header.zxid.value, age / milliseconds(1)));
}

}  // namespace zabd::sim::degraded
