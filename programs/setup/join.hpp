// `zabd join`: installs a member's bundle, starts the service, and makes it a member.
//
// It may be killed and repeated, also on several machines at once. It never restarts a member that has data.
#pragma once

#include "programs/setup/files.hpp"

#include <ostream>

namespace zabd::setup {

struct JoinOptions {
    Path bundle = kInstalledBundle;
    bool skips_bucket_test = false;
};

/// Also succeeds if the server waits for a quorum.
Result<void> join(const JoinOptions& options, std::ostream& out);

}  // namespace zabd::setup
