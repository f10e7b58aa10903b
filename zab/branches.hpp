// Detects forks (split brain): compares two histories by the timelines that wrote them (base/timeline.hpp).
//
// Why       A leader proposes only when a quorum has stored its timeline, and each later leader descends from a member
//           of that quorum. So a timeline that wrote anything is in the chain of every later leader, and crashes and
//           partitions never give kForked, however old one of the two branches is.
// Effects   none. A branch may come from outside, so nothing about it is asserted.
//
// The relation is kUnknown if there are no timelines, or they do not go back far enough. Then ensemble_id.hpp has
// weaker evidence.
#pragma once

#include "base/ids.hpp"
#include "base/timeline.hpp"

#include <cstdint>
#include <span>
#include <string>

namespace zabd::zab {

/// How our branch relates to theirs.
enum class Relation : std::uint8_t {
    kSame,
    kBehind,  // theirs continues ours
    kTail,    // like kBehind, but ours ends with proposals that never committed
    kAhead,   // theirs is behind ours, or has such a tail
    kForked,  // each has transactions that the other lacks, and clients may have seen both
    kUnknown,
};
[[nodiscard]] Relation compare(const Branch& ours, const Branch& theirs);
/// Whether `ours` has every transaction that is committed in `theirs`. Where the timelines do not tell, the zxids
/// decide.
[[nodiscard]] bool includes(const Branch& ours, const Branch& theirs);
/// False: ours would be forked from an epoch that begins with the candidate's branch.
[[nodiscard]] bool may_follow(const Branch& ours, const Branch& candidate);

/// The timeline that wrote `zxid`, or nullptr if the timelines do not say.
[[nodiscard]] const Timeline* find_writer(const Timelines& timelines, Zxid zxid);
/// Its id, or kNone.
[[nodiscard]] TimelineId writer_of(const Timelines& timelines, Zxid zxid);
/// Appends `next`. The result has at most kTimelinesMax timelines.
[[nodiscard]] Timelines extended(Timelines timelines, const Timeline& next);
/// The current epoch, not counting epochs in which a sole voter wrote nothing. No quorum has confirmed those, so they
/// must not outrank transactions that an ensemble has committed meanwhile.
[[nodiscard]] Epoch effective_epoch(const Branch& branch, Epoch current);
/// The branch of this epoch's leader, including every transaction that it may still propose.
[[nodiscard]] Branch epoch_branch(Timelines timelines, Epoch epoch);

/// "zxid=… on timeline=…", for the operator.
[[nodiscard]] std::string branch_text(const Branch& branch);
/// Detects data that were rolled back. `archived` has the ends of the archived branches of our history. A serving
/// member must include one of them, or it would reuse zxids. Returns "" if ours does, and otherwise the rest of a
/// sentence that begins with the name of our data.
[[nodiscard]] std::string why_behind_archive(const Branch& ours, std::span<const Branch> archived);

}  // namespace zabd::zab
