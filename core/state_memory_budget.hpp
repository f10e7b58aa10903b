// The memory budget of the replicated state.
//
// Rule      the state must fit into the smallest voter, which has to apply whatever is committed. So the leader refuses
//           writes that would take it beyond that. Opening sessions and deleting nodes is always allowed, so that
//           clients can free memory.
// Voters    report their budgets to each other (zab/peer_reports.hpp). ZooKeeper and zabd 0.2.0 do not, and do
//           not count. Nor do observers, because the ensemble can do without them.
// Reach     A share is fixed. A voter's reach is measured: the size of its state plus its free memory. It is the lower
//           bound only if something else has taken the share's memory, and counts only while the voter serves.
// Warning   once when 80% of the budget is in use, on every member; again only after that has fallen below 70%.
#pragma once

#include "base/ids.hpp"
#include "core/inputs.hpp"
#include "core/outputs.hpp"
#include "wire/member_report.hpp"
#include "zab/participant.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace zabd::core {

class StateMemoryBudget {
public:
    /// 0: this server has memory for any state.
    StateMemoryBudget(ServerId self, std::uint64_t own_bytes_max)
        : self_(self), own_bytes_max_(own_bytes_max), smallest_(self), bytes_max_(own_bytes_max) {}

    /// Finds the smallest voter anew.
    void update(const zab::Participant& zab);
    void set_own_reach(std::uint64_t bytes) { own_reach_ = bytes; }
    [[nodiscard]] std::uint64_t reach() const { return std::min(own_reach_, others_reach_); }
    /// The smallest share. 0: any.
    [[nodiscard]] std::uint64_t bytes_max() const { return bytes_max_; }
    [[nodiscard]] std::uint64_t left(std::uint64_t state_bytes) const;
    [[nodiscard]] wire::MemoryShares shares() const;
    /// The warning with its remedy, while it holds; else empty.
    [[nodiscard]] std::string shortage(std::uint64_t state_bytes) const;
    void warn_if_short(std::uint64_t state_bytes, Outputs& out);

private:
    ServerId self_;
    std::uint64_t own_bytes_max_;
    ServerId smallest_;
    std::uint64_t bytes_max_;
    std::uint64_t own_reach_ = MemoryLeft::kUnlimited;
    std::uint64_t others_reach_ = MemoryLeft::kUnlimited;
    bool warned_ = false;
};

}  // namespace zabd::core
