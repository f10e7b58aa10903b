// After a repair: logs in which nodes this member's former tree differed from the one that its leader has sent.
//
// Limits    A node that was written since cannot be compared any more.
// Threads   not the core thread: it waits until the member serves again.
#pragma once

#include "core/imported_state.hpp"
#include "server/data_access.hpp"

namespace zabd::server {

void log_diverged_nodes(const core::ImportedState& former, DataAccess& access);

}  // namespace zabd::server
