#include "zab/branches.hpp"

#include "base/lineage.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::zab {
namespace {

constexpr Counter kOpenEnd = std::numeric_limits<Counter>::max();

/// `writer` wrote the end of the branch, but its `successor` inherited only up to an earlier zxid.
Relation classify_surplus(const Branch& branch, const Timeline& writer, const Timeline& successor) {
    // A snapshot of ZooKeeper may have counter 0, which names no transaction.
    if (branch.committed > successor.after && branch.committed.counter() != 0) return Relation::kForked;
    // A standalone server commits everything that it logs.
    if (writer.alone) return branch.last.counter() == kOpenEnd ? Relation::kTail : Relation::kForked;
    // Only an election shows that a proposal never committed. A sole voter may judge only its own.
    return successor.alone || (successor.sole_voter && !writer.sole_voter) ? Relation::kForked : Relation::kTail;
}

/// Only the branch with the lower zxid can be behind, or have a tail.
Relation compare_ordered(const Branch& lower, const Branch& higher) {
    const auto* writer = find_writer(lower.timelines, lower.last);
    const auto* successor = find_writer(higher.timelines, higher.last);
    if (writer == nullptr || successor == nullptr) return Relation::kUnknown;
    auto end = higher.last;  // of what `higher` has from the timelines up to `at`
    for (auto at = higher.timelines.rbegin(); at != higher.timelines.rend(); ++at) {
        if (at->id == writer->id) {
            if (lower.last > end) return classify_surplus(lower, *writer, *successor);
            return lower.last == higher.last ? Relation::kSame : Relation::kBehind;
        }
        if (!at->may_have_written(end)) continue;
        successor = &*at;
        end = at->after;
    }
    if (lower.last >= higher.timelines.front().first) return Relation::kForked;
    // The writer may be older than the chain. But if the chain begins with nothing, all of `lower` is a surplus.
    const bool forked = end == Zxid{} && classify_surplus(lower, *writer, *successor) == Relation::kForked;
    return forked ? Relation::kForked : Relation::kUnknown;
}

}  // namespace

Relation compare(const Branch& ours, const Branch& theirs) {
    if (ours.last <= theirs.last) return compare_ordered(ours, theirs);
    const auto reverse = compare_ordered(theirs, ours);
    return reverse == Relation::kBehind || reverse == Relation::kTail ? Relation::kAhead : reverse;
}

bool includes(const Branch& ours, const Branch& theirs) {
    return ours.last >= theirs.committed && compare(ours, theirs) != Relation::kForked;
}

bool may_follow(const Branch& ours, const Branch& candidate) {
    if (candidate.timelines.empty()) return true;
    constexpr Epoch kLater = std::numeric_limits<Epoch>::max();
    const Timeline next{.after = candidate.last, .first = Zxid::of(kLater, 1)};
    return compare(ours, epoch_branch(extended(candidate.timelines, next), kLater)) != Relation::kForked;
}

const Timeline* find_writer(const Timelines& timelines, Zxid zxid) {
    const auto found = std::find_if(timelines.rbegin(), timelines.rend(),
                                    [&](const Timeline& timeline) { return timeline.may_have_written(zxid); });
    return found == timelines.rend() ? nullptr : &*found;
}

TimelineId writer_of(const Timelines& timelines, Zxid zxid) {
    const auto* writer = find_writer(timelines, zxid);
    return writer == nullptr ? TimelineId::kNone : writer->id;
}

Timelines extended(Timelines timelines, const Timeline& next) {
    // An epoch stays even if we have nothing of it, because another member may have a tail or still announce it. A
    // standalone run shares its epoch, so it would claim the tail of the timeline before it.
    std::erase_if(timelines, [&](const Timeline& one) { return one.first > next.after && one.first.counter() != 1; });
    if (timelines.size() >= kTimelinesMax) timelines.erase(timelines.begin());
    timelines.push_back(next);
    return timelines;
}

Epoch effective_epoch(const Branch& branch, Epoch current) {
    if (branch.timelines.empty() || !branch.timelines.back().sole_voter) return current;
    auto confirmed = branch.last.epoch();
    for (const auto& timeline : branch.timelines)
        if (!timeline.sole_voter && timeline.after <= branch.last)
            confirmed = std::max(confirmed, timeline.first.epoch());
    return std::min(confirmed, current);
}

Branch epoch_branch(Timelines timelines, Epoch epoch) {
    return {.timelines = std::move(timelines), .last = Zxid::of(epoch, kOpenEnd)};
}

std::string branch_text(const Branch& branch) {
    auto end =
        branch.last.counter() == kOpenEnd ? "epoch=" + std::to_string(branch.last.epoch()) : "zxid=" + hex(branch.last);
    const auto* writer = find_writer(branch.timelines, branch.last);
    if (writer == nullptr) return end;
    return end + " on timeline=" + history_text(static_cast<HistoryId>(writer->id)) + " (begun " +
           (writer->alone ? "by a server alone " : "") + "after zxid=" + hex(writer->after) + ")";
}

std::string why_behind_archive(const Branch& ours, std::span<const Branch> archived) {
    if (archived.empty() || std::ranges::any_of(archived, [&](const Branch& end) { return includes(ours, end); }))
        return {};
    return "ends with " + branch_text(ours) + ", but the archive has this history up to " +
           branch_text(*std::ranges::max_element(archived, {}, &Branch::last));
}

}  // namespace zabd::zab
