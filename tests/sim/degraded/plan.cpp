#include "tests/sim/degraded/plan.hpp"

#include "tests/sim/degraded/scale.hpp"

#include <algorithm>
#include <set>

namespace zabd::sim::degraded {

namespace {

/// With the usual sync and the network's delays.
Duration sync_latency(const Plan& plan) { return std::max(plan.leader_disk, plan.learner_disk) + milliseconds(15); }

std::uint64_t window_bytes(std::uint64_t bytes_per_s) {
    auto bytes = kWriteWindowBytes;
    while (bytes * bytes < 2 * kWriteWindowBytes * bytes_per_s) bytes += bytes / 16;
    return bytes;
}

}  // namespace

Duration Plan::disk_at(Place place) const {
    if (straggler && straggler->place == place) return straggler->disk;
    return place == 0 ? leader_disk : learner_disk;
}

bool Plan::saturated() const { return std::ranges::count(clients, Load::kSaturating, &ClientPlan::load) != 0; }

/// A first leader with the slowest disk becomes a straggler when it is replaced.
bool Plan::keeps_up(Place place) const {
    if (place == 0) return leader_disk <= learner_disk || interruptions.empty() || !saturated();
    return !straggler || straggler->place != place || straggler->keeps_up;
}

Duration Plan::drain_time() const {
    const auto latency = sync_latency(*this);
    auto bytes_per_s = kSyncBytesMax * 1'000'000 / static_cast<std::uint64_t>(latency.count());
    if (link_bytes_per_s != 0) bytes_per_s = std::min(bytes_per_s, link_bytes_per_s);
    std::set<Place> saturated;
    std::uint64_t bytes = 0;
    for (const auto& client : clients) {
        bytes += client.write_bytes;
        if (client.load == Load::kSaturating) saturated.insert(client.place);
    }
    if (!saturated.empty()) bytes += saturated.size() * window_bytes(bytes_per_s / saturated.size());
    return 2 * latency + transfer_time(bytes, bytes_per_s);  // a write may just miss a sync
}

Duration Plan::wait_max() const { return 4 * drain_time() + milliseconds(200); }

Duration Plan::recovery_time() const { return milliseconds(1500) + 12 * sync_latency(*this) + drain_time(); }

Plan without_faults(Plan plan) {
    plan.leader_disk = plan.learner_disk = Duration(0);
    plan.straggler.reset();
    plan.link_bytes_per_s = 0;
    plan.interruptions.clear();
    plan.keeps_epoch = true;
    for (auto& client : plan.clients)
        if (client.load == Load::kSaturating) client.load = Load::kWriter;
    return plan;
}

}  // namespace zabd::sim::degraded
