#include "core/state_memory_budget.hpp"

#include <algorithm>
#include <string>

namespace zabd::core {

void StateMemoryBudget::time_passed(Instant now, const zab::QuorumPeer& zab, const StateMachine& machine,
                                    Outputs& out) {
    constexpr Millis kInterval{20};
    if (now < update_at_) return;
    update_at_ = now + kInterval;
    find_smallest_voter(zab);
    warn_if_short(machine.memory_bytes(), out);
}

void StateMemoryBudget::find_smallest_voter(const zab::QuorumPeer& zab) {
    smallest_ = self_;
    bytes_max_ = own_bytes_max_;
    others_capacity_ = MemoryLeft::kUnlimited;
    for (const auto voter : zab.members().joint().voters()) {
        if (voter == self_) continue;
        if (const auto bytes = zab.peer_reports().memory_capacity_of(voter); bytes != 0 && bytes < others_capacity_) {
            others_capacity_ = bytes;
            tightest_ = voter;
        }
        const auto theirs = zab.peer_reports().state_bytes_max_of(voter);
        if (theirs == 0 || (bytes_max_ != 0 && theirs >= bytes_max_)) continue;
        smallest_ = voter;
        bytes_max_ = theirs;
    }
}

std::uint64_t StateMemoryBudget::left(std::uint64_t state_bytes) const {
    const auto max = bytes_max_ == 0 ? capacity() : std::min(bytes_max_, capacity());
    return max - std::min(state_bytes, max);
}

wire::MemoryShares StateMemoryBudget::report() const {
    return {.own = static_cast<std::int64_t>(own_bytes_max_),
            .smallest_voter = static_cast<std::int64_t>(smallest_),
            .smallest = static_cast<std::int64_t>(bytes_max_),
            .reach = static_cast<std::int64_t>(own_capacity_)};
}

std::string StateMemoryBudget::why_full(std::uint64_t state_bytes, std::uint64_t bytes_more) const {
    if (left(state_bytes) >= bytes_more) return {};
    if (bytes_max_ != 0 && state_bytes + bytes_more > bytes_max_)
        return "the tree has no memory to grow. Delete nodes, or raise zabd.memoryMaxMiB";
    return zab::server_name(own_capacity_ <= others_capacity_ ? self_ : tightest_) +
           " has no free memory, although the tree takes only " + std::to_string(state_bytes >> 20) +
           " MiB. Reduce its connections, watches or load, or give it more memory";
}

std::string StateMemoryBudget::shortage(std::uint64_t state_bytes) const {
    if (!warned_) return {};
    return "memory is short: the tree takes " + std::to_string(state_bytes >> 20) + " MiB of the " +
           std::to_string(bytes_max_ >> 20) + " that " +
           (smallest_ == self_ ? "this server" : zab::server_name(smallest_)) +
           " has for it. Beyond that, writes are refused: delete nodes, or raise zabd.memoryMaxMiB";
}

void StateMemoryBudget::warn_if_short(std::uint64_t state_bytes, Outputs& out) {
    const bool is_short = bytes_max_ != 0 && state_bytes >= bytes_max_ / 10 * (warned_ ? 7 : 8);
    if (is_short == warned_) return;
    warned_ = is_short;
    auto text = is_short ? shortage(state_bytes)
                         : "memory is no longer short: the tree takes " + std::to_string(state_bytes >> 20) + " MiB";
    out.items.emplace_back(
        Event{is_short ? Event::Kind::kWarning : Event::Kind::kPeer, SessionId::kNone, Zxid{}, std::move(text)});
}

}  // namespace zabd::core
