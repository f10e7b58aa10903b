// The memory budget of the replicated state.
//
// - The state must fit into the smallest voter, which has to apply whatever is committed. So the leader refuses writes
//   beyond that voter's budget. Opening sessions and deleting nodes is always allowed, so that clients can free memory.
// - Voters report their budgets to each other (zab/peer_reports.hpp). ZooKeeper does not, and does not
//   count. Nor do observers, because the ensemble can do without them.
// - A voter's budget is fixed. Its capacity is measured: the size of its state plus its free memory. The capacity is
//   the lower of the two only if something else has taken the memory. It counts only while the voter serves.
// - Every member warns once when 80% of the budget is in use, and again only after the use has fallen below 70%.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/inputs.hpp"
#include "core/outputs.hpp"
#include "core/state_machine.hpp"
#include "wire/member_report.hpp"
#include "zab/quorum_peer.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace zabd::core {

class StateMemoryBudget {
public:
    /// 0: this server has memory for any state.
    StateMemoryBudget(ServerId self, std::uint64_t own_bytes_max)
        : self_(self), own_bytes_max_(own_bytes_max), smallest_(self), bytes_max_(own_bytes_max) {}

    /// With each batch of inputs. Follows the memory of the voters, and warns if the state comes close to it.
    void time_passed(Instant now, const zab::QuorumPeer& zab, const StateMachine& machine, Outputs& out);
    void set_own_capacity(std::uint64_t bytes) { own_capacity_ = bytes; }
    [[nodiscard]] std::uint64_t capacity() const { return std::min(own_capacity_, others_capacity_); }
    /// The smallest voter's budget. 0: any.
    [[nodiscard]] std::uint64_t bytes_max() const { return bytes_max_; }
    [[nodiscard]] std::uint64_t left(std::uint64_t state_bytes) const;
    [[nodiscard]] wire::MemoryShares report() const;
    /// Why the state cannot grow by `bytes_more`, with the remedy. Empty: it can.
    [[nodiscard]] std::string why_full(std::uint64_t state_bytes, std::uint64_t bytes_more) const;
    /// The warning with its remedy, while it holds; else empty.
    [[nodiscard]] std::string shortage(std::uint64_t state_bytes) const;

private:
    void find_smallest_voter(const zab::QuorumPeer& zab);
    void warn_if_short(std::uint64_t state_bytes, Outputs& out);

    ServerId self_;
    std::uint64_t own_bytes_max_;
    ServerId smallest_;
    std::uint64_t bytes_max_;
    std::uint64_t own_capacity_ = MemoryLeft::kUnlimited;
    std::uint64_t others_capacity_ = MemoryLeft::kUnlimited;
    ServerId tightest_{};  // the voter that has others_capacity_
    Instant update_at_{};
    bool warned_ = false;
};

}  // namespace zabd::core
