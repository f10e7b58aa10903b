#include "server/memory/memory_account.hpp"

#include "base/pressure.hpp"
#include "config/budgets.hpp"

#include <algorithm>

namespace zabd::server {

MemoryAccount::MemoryAccount(std::uint64_t limit_bytes)
    : margin_bytes_(std::min(limit_bytes / 16, 256 * config::kMiB)), usable_bytes_(limit_bytes - margin_bytes_) {}

void MemoryAccount::update(const Usage& usage) {
    usage_ = usage;
    lasting_waste_bytes_ = std::min(lasting_waste_bytes_, usage.waste_bytes);
}

std::uint64_t MemoryAccount::free_without(std::uint64_t held_bytes) const {
    const auto all = usable_bytes_ + held_bytes;
    return all - std::min(usage_.held_bytes, all);
}

/// The lower bounds keep a server without free memory serving, so that clients can delete nodes.
core::MemoryLeft MemoryAccount::left() const {
    const auto free = free_without(0);
    const auto queue = std::clamp(free / 8, 4 * config::kMiB, 256 * config::kMiB);
    const auto client =
        std::clamp(queue / 2 / (usage_.connections + 1), std::uint64_t{4096}, core::MemoryLeft{}.client_bytes);
    return {.free_bytes = free, .queue_bytes = queue, .client_bytes = client};
}

std::uint64_t MemoryAccount::buffer_bytes_max(std::uint64_t buffered_bytes) const {
    return std::clamp(free_without(buffered_bytes) / 2, 16 * config::kMiB, 512 * config::kMiB);
}

std::optional<std::size_t> MemoryAccount::clients_allowed() const {
    constexpr std::uint64_t kClientBytes = 32 << 10;  // with TLS
    return free_without(0) < 3 * margin_bytes_ ? std::optional(margin_bytes_ / kClientBytes) : std::nullopt;
}

int MemoryAccount::pressure_percent() const {
    return zabd::pressure_percent(usage_.held_bytes, {usable_bytes_ - 2 * margin_bytes_, usable_bytes_});
}

bool MemoryAccount::compaction_due() const {
    const auto gain = usage_.waste_bytes - lasting_waste_bytes_;
    const auto worth_a_pass = std::max(std::min(16 * config::kMiB, margin_bytes_), usage_.state_bytes / 32);
    return gain >= worth_a_pass && gain >= std::min(usage_.state_bytes / 3 * 2, left().free_bytes / 2);
}

Millis MemoryAccount::interval() const {
    return std::clamp(Millis(left().free_bytes / (8 * config::kMiB)), Millis(2), Millis(100));
}

}  // namespace zabd::server
