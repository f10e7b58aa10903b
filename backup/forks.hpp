// Sorts the files of one history into branches, by zab::includes(). A file from before a fork is in both branches.
//
// Reach     A header has only the latest timelines. So a file is compared with a nearby later file of the branch, not
//           with the branch's end.
// Unknown   Where the timelines do not tell, a file is in every branch that reaches its zxid.
// Effects   none.
#pragma once

#include "backup/format.hpp"
#include "base/timeline.hpp"

#include <map>
#include <vector>

namespace zabd::backup {

/// What the headers say. No timelines: an earlier release wrote the file, or it was not read.
using FileTimelines = std::map<Name, Timelines>;

struct BranchFiles {
    Branch end;
    TimelineId id = TimelineId::kNone;  // the last one that is known to have written
    std::vector<Name> names{};          // in order
};

/// All that a file has is committed.
[[nodiscard]] inline Branch committed_branch(const Timelines& timelines, Zxid last) { return {timelines, last, last}; }

/// The branch with the highest zxid comes first.
[[nodiscard]] std::vector<BranchFiles> branches_in(const FileTimelines& files);
/// The files that have nothing but transactions of `end`, in order.
[[nodiscard]] std::vector<Name> included_in(const Branch& end, const FileTimelines& files);

/// For a log that begins after `from`: enough to compare it with the files around it.
[[nodiscard]] Timelines timelines_since(Timelines timelines, Zxid from);

}  // namespace zabd::backup
