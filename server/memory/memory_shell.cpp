#include "server/memory/memory_shell.hpp"

#include "server/system/allocator.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::server {

MemoryAccount measured_account(const config::MemoryLimit& limit) {
    MemoryAccount account(limit.bytes);
    account.update({.held_bytes = private_bytes()});
    return account;
}

MemoryShell::MemoryShell(const config::Config& config, CoreDriver& core, RateLimitedLog& log)
    : budget_(memory_budget(config, memory_limit())), account_(budget_.limit.bytes), core_(core), log_(log) {}

/// Half of what is free of the tree's share, because the tree may grow while a batch is written.
std::uint64_t MemoryShell::spare_bytes() const {
    const auto unused = budget_.state - std::min(account_.usage().state_bytes, budget_.state);
    return std::min(unused, account_.left().free_bytes) / 2;
}

void MemoryShell::log_limit() const {
    log_info("memory limit_mib={} tree_mib={} from {}", budget_.limit.bytes >> 20, budget_.state >> 20,
             budget_.limit.source);
}

bool MemoryShell::fits_twice(std::uint64_t bytes_more) const {
    const auto own = private_bytes(), other = own + bytes_more;
    MemoryAccount both(budget_.limit.bytes);
    both.update({.held_bytes = own + other + account_.usage().socket_bytes});
    return both.pressure_percent() == 0 && other + other / 4 <= available_bytes();
}

void MemoryShell::measure(std::uint64_t socket_bytes) {
    const auto slack = heap_slack();
    if (slack.free_page_bytes > account_.left().free_bytes / 2) release_free_memory();
    const auto status = core_->inspect().status();
    account_.update(
        {.held_bytes = private_bytes() + socket_bytes + (other_process_ == 0 ? 0 : private_bytes(other_process_)),
         .state_bytes = status.state_bytes,
         .waste_bytes = slack.fragment_bytes + status.free_slot_bytes,
         .socket_bytes = socket_bytes,
         .connections = status.connections});
}

void MemoryShell::measure_if_due(net::ClientServer& clients) {
    const auto now = std::chrono::steady_clock::now();
    if (now < due_) return;
    measure(clients.stats().kernel_bytes);
    due_ = now + account_.interval();
    compacting_ = compacting_ || account_.compaction_due();
    const auto left = account_.left();
    core_.submit(left);
    clients.limit_buffers({.read_each = left.client_bytes,
                           .read_total = left.queue_bytes,
                           .write_total = account_.buffer_bytes_max(clients.queued_bytes_total()),
                           .kernel_total = account_.socket_bytes_max()});
    clients.freeze_clients(account_.clients_allowed());
    if (left.free_bytes != 0) return;
    log_.warn(LogTopic::kOverMemory, "", [&] {
        return fmt::format(
            "the process takes {} MiB of memory, and its limit is {} (from {}). The OOM killer may end it",
            account_.usage().held_bytes >> 20, budget_.limit.bytes >> 20, budget_.limit.source);
    });
}

/// A slice takes about a millisecond, and up to five times as long under pressure, so that it outruns the writes.
void MemoryShell::compact_slice() {
    if (!compacting_) return;
    const DenseAllocation dense;
    core_.submit(core::Compact{.nodes = 2000 + 80 * static_cast<std::size_t>(account_.pressure_percent())});
}

void MemoryShell::on_compacted() {
    compacting_ = false;
    measure(account_.usage().socket_bytes);
    account_.note_compaction();
}

}  // namespace zabd::server
