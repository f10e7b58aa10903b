// Sorts the files of one history into branches, by zab::includes(). A file from before a fork is in both branches.
//
// - A header has only the latest timelines. So a file is compared with a nearby later file of the branch, not with the
//   branch's end.
// - If the timelines are inconclusive, a file belongs to every branch that extends to its zxid.
//
// Effects   none.
#pragma once

#include "base/timeline.hpp"
#include "storage/backup/format.hpp"

#include <map>
#include <vector>

namespace zabd::backup {

/// The timelines in each file's header. Empty if an earlier release wrote the file, or if its header was not read.
using FileTimelines = std::map<Name, Timelines>;

struct BranchFiles {
    Branch end;
    TimelineId id = TimelineId::kNone;  // the last one that is known to have written
    std::vector<Name> names{};          // in order
};

/// An archived file contains only committed transactions.
[[nodiscard]] inline Branch committed_branch(const Timelines& timelines, Zxid last) { return {timelines, last, last}; }

/// The branch with the highest zxid comes first.
[[nodiscard]] std::vector<BranchFiles> branches_in(const FileTimelines& files);
/// The files that have nothing but transactions of `end`, in order.
[[nodiscard]] std::vector<Name> included_in(const Branch& end, const FileTimelines& files);

/// Trims the timelines for the header of a log that begins after `from`. Keeps enough to compare it with nearby files.
[[nodiscard]] Timelines timelines_since(Timelines timelines, Zxid from);

}  // namespace zabd::backup
