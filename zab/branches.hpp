// The test of lineage: how two sets of transactions relate, by the timelines that wrote them (base/timeline.hpp).
//
// Why it holds  A leader proposes only when a quorum has stored its timeline, and each later leader descends from a
//               member of that quorum. So a timeline that wrote anything is in the chain of every later leader, and
//               crashes and partitions never give kForked, however old one of the two branches is.
// Unknown       There are no timelines, or they do not reach back far enough. Then ensemble_id.hpp has weaker evidence.
// Effects       none. A branch may come from outside, so nothing about it is asserted.
#pragma once

#include "base/ids.hpp"
#include "base/timeline.hpp"

#include <cstdint>
#include <span>
#include <string>

namespace zabd::zab {

/// Of our branch to theirs.
enum class Relation : std::uint8_t {
    kSame,
    kBehind,  // theirs continues ours
    kTail,    // the same, but for proposals at our end that never committed
    kAhead,   // theirs is behind ours, or has such a tail
    kForked,  // each has transactions that the other lacks, and clients may have seen both
    kUnknown,
};
[[nodiscard]] Relation compare(const Branch& ours, const Branch& theirs);
/// Whether ours has all that is committed in theirs. Where the timelines do not tell, the zxids decide.
[[nodiscard]] bool includes(const Branch& ours, const Branch& theirs);
/// False: ours would be forked from an epoch that begins with the candidate's branch.
[[nodiscard]] bool may_follow(const Branch& ours, const Branch& candidate);

/// None: the timelines do not say.
[[nodiscard]] TimelineId writer_of(const Timelines& timelines, Zxid zxid);
/// With `next` at the end, and at most kTimelinesMax long.
[[nodiscard]] Timelines extended(Timelines timelines, const Timeline& next);
/// The current epoch, without those of a sole voter that wrote nothing. No quorum has vouched for them, so they must not
/// outrank the transactions that an ensemble has committed meanwhile.
[[nodiscard]] Epoch effective_epoch(const Branch& branch, Epoch current);
/// What the leader of this epoch has, and all that it may still propose.
[[nodiscard]] Branch epoch_branch(Timelines timelines, Epoch epoch);

/// "zxid=… on timeline=…", for the operator.
[[nodiscard]] std::string branch_text(const Branch& branch);
/// `archived`: the ends of the archive's branches of our history. Whoever serves must include one, or zxids would be
/// given out twice. Empty: ours does. Else the text continues a sentence that begins with the name of our data.
[[nodiscard]] std::string why_behind_archive(const Branch& ours, std::span<const Branch> archived);

}  // namespace zabd::zab
