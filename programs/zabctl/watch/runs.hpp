// `watch --exec`: runs a line of the shell with the state of a subtree, at first and after each burst of changes.
//
// Format    The command's standard input has a JSON line for each node, as `get --json` prints it, parents first. A node
//           that may not be read has "readable": false. Without `recursive`, the children have only their paths.
// Rules     Each run has a complete read of its own, so a gap in the events only causes another run. Runs never overlap.
//           A failed run is repeated with the state of that time.
// Bounds    The state is in memory during the run.
#pragma once

#include "programs/zabctl/watch/follower.hpp"

#include <cstdint>
#include <string>

namespace zabd::zabctl {

struct RunOptions {
    std::string line;
    client::Millis settle{};  // a burst ends after this time without a change, or after ten times as long
    std::uint64_t count = 0;  // of runs; 0: no limit
};

/// The follower has begun. Returns the exit code of the last run.
boost::asio::awaitable<int> run_after_changes(Context& context, Follower& follower, RunOptions options);

}  // namespace zabd::zabctl
