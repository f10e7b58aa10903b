// A member whose core distrusts its data (zab/self_check.hpp) stops, moves them to quarantine, and starts again to get the
// state from its leader.
#pragma once

#include "core/imported_state.hpp"
#include "server/data_access.hpp"

namespace zabd::server {

/// What a server passes on to itself when it starts again after a repair.
struct LastRepair {
    std::uint64_t count = 0;
    std::optional<Instant> at;                             // of damage or of a tree that differed
    bool unfinished = false;                               // the data are not in quarantine yet, and must not be opened
    std::string refusal;                                   // why it must not start again; empty: it may
    std::shared_ptr<const core::ImportedState> odd_state;  // until its differences are logged
};

/// Returns the work for DataAccess::reopen(). The references must outlive it.
[[nodiscard]] DataAccess::Work repair(const core::DistrustData& verdict, const Config& config, LastRepair& last);
/// Before the data are opened again. May be repeated, as on a full disk.
Result<void> finish_repair(const Config& config, LastRepair& last);

}  // namespace zabd::server
