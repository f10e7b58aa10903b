#include "config/budgets.hpp"

#include "config/listeners.hpp"
#include "net/io_scheduler.hpp"

#include <algorithm>

namespace zabd::config {
namespace {

/// Scales the checkpoint's memory to `bytes_max`, unless the operator has configured it.
storage::CheckpointTriggers fitted(storage::CheckpointTriggers triggers, std::uint64_t bytes_max) {
    if (triggers.bytes_max != storage::CheckpointTriggers{}.bytes_max) return triggers;
    if (bytes_max < triggers.bytes_max) triggers.bytes = bytes_max / 5 * 2;
    triggers.bytes_borrowed = bytes_max - std::min(bytes_max, triggers.bytes_max);
    triggers.bytes_max = bytes_max;
    return triggers;
}

}  // namespace

MemoryBudget memory_budget(const Config& config, const MemoryLimit& found) {
    const auto limit = config.memory_bytes_max == 0 ? found : MemoryLimit{config.memory_bytes_max, "zabd.memoryMaxMiB"};
    const auto all = limit.bytes;
    MemoryBudget budget{.limit = limit,
                        .watches = all / 32,
                        .window = std::min(all / 32, 32 * kMiB),
                        .checkpoint = fitted(config.checkpoint, all / 8)};
    const auto program = 24 * kMiB + config.core.event_history_bytes_max;
    const auto headroom = std::min(all / 16 * 5, 896 * kMiB + all / 32 * 3);
    const auto others = program + budget.window + budget.checkpoint.bytes_reserved() + headroom;
    budget.state = std::max(all - std::min(others, all), all / 8);
    return budget;
}

namespace {

/// A TLS thread has three for its event loop, and a file or a download. A SASL thread has a keytab, two caches and a
/// KDC.
constexpr std::size_t kDescriptorsPerThread = 4;
constexpr std::size_t kDescriptorsPerLookup = 3;     // the resolver keeps a socket for each name server
constexpr std::size_t kDescriptorsPerNamedPort = 3;  // for further addresses

/// Sets the numbers of the threads that depend on the configuration, and returns their descriptors.
std::size_t budget_threads(const Config& config, std::size_t limit, DescriptorBudget& budget) {
    budget.handshake_threads = static_cast<unsigned>(std::clamp<std::size_t>(limit / 128, 1, 64));
    // The spare ones are for members that join later.
    budget.lookups = all_host_names(config).size() + (config.peer_lines() ? budget.unidentified_peers / 2 : 0);
    const auto& sasl = config.sasl;
    std::size_t threads = (sasl.clients ? 1 : 0) + (sasl.members ? 1 : 0) + (sasl.own_login ? 1 : 0);
    const auto add_tls = [&](const tls::Options& tls, std::size_t count) {
        threads += count;
        if (tls.crl || tls.ocsp) budget.lookups += 2;  // a responder and a distribution point
    };
    if (config.serves_tls()) add_tls(config.client_tls, budget.handshake_threads);
    if (config.has_quorum_tls()) add_tls(config.quorum_tls, 1);
    if (config.admin.enabled && config.admin.tls) add_tls(*config.admin.tls, 1);
    if (config.admin.enabled && config.admin.team_port) add_tls(config.client_tls, 1);
    if (config.metrics.enabled && config.metrics.https_port) add_tls(config.metrics.tls, 1);
    return threads * kDescriptorsPerThread + budget.lookups * kDescriptorsPerLookup;
}

}  // namespace

DescriptorBudget descriptor_budget(const Config& config, std::size_t limit, std::size_t io_thread_count) {
    const auto own = std::min<std::size_t>(64, limit / 2);
    // Half of it is for the admin port, and a quarter for what its handlers open: sessions, files, calls of members.
    const auto http = std::clamp<std::size_t>(limit / 8, 16, 1280);
    DescriptorBudget budget{.admin_port = http / 2,
                            .team_port = config.admin.enabled && config.admin.team_port ? http / 4 : 0,
                            .metrics_port = http / 8,
                            .unidentified_peers = std::clamp<std::size_t>(limit / 96, 8, 64)};
    auto others = own + (config.admin.enabled ? http / 4 * 3 : 0) + (config.metrics.enabled ? http / 4 : 0);
    others += budget.team_port;
    if (const auto& lines = config.peer_lines()) {
        // Each of the two ports is a stage. TLS and SASL are further stages, with two descriptors per connection.
        const std::size_t stages = 2 + (config.has_quorum_tls() ? 2 : 0) + (config.sasl.members ? 2 : 0);
        others += stages * budget.unidentified_peers + 3 * lines->servers.size();
        if (config.observer_master_port != 0) others += 2 * (budget.unidentified_peers + lines->servers.size());
    }
    others += budget_threads(config, limit, budget) + listening_names(config).size() * kDescriptorsPerNamedPort;
    budget.clients = std::max(limit - std::min(others, limit), limit / 8);
    budget.overcommitted = others + budget.clients > limit;
    const auto rings = config.net.io_uring ? net::IoScheduler::kBatchesPerThread * io_thread_count : 0;
    budget.clients -= std::min(rings, budget.clients / 2);
    return budget;
}

}  // namespace zabd::config
