#include "zab/evidence.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {
namespace {

/// `ours` is nullptr if the archive has no file of our history. It may then be another ensemble's archive.
bool replaces(const ArchivedHistory& other, HistoryId own, Epoch own_epoch, const ArchivedHistory* ours) {
    if (!other.lineage.is(Purpose::kSuccessor) || other.lineage.id == own || other.ends.empty()) return false;
    if (other.ends.front().last.epoch() <= own_epoch) return false;
    return ours != nullptr ? ours->last_written <= other.first_written : other.lineage.parent == own;
}

}  // namespace

std::string ArchiveEnds::why_behind(const Branch& ours) const {
    for (const auto& ends : of_archives_)
        if (auto why = why_behind_archive(ours, ends); !why.empty()) return why;
    return {};
}

bool ArchiveEnds::contradict(const Branch& ours) const {
    const auto is_forked = [&](const Branch& end) { return compare(ours, end) == Relation::kForked; };
    return std::ranges::any_of(of_archives_,
                               [&](const auto& ends) { return !ends.empty() && std::ranges::all_of(ends, is_forked); });
}

Evidence::Evidence(const Replica& replica) : replica_(replica) { ends_.add(replica.options().evidence.archived); }

void Evidence::on(const ArchiveRead& read) {
    const auto& state = replica_.hard_state();
    const auto last = replica_.history().last();
    const auto own = lineage_of(state, last).id;
    const auto found = std::ranges::find(read.histories, own, [](const auto& history) { return history.lineage.id; });
    const auto* ours = own != HistoryId::kNone && found != read.histories.end() ? &*found : nullptr;
    const auto ends = ours != nullptr ? ours->ends : std::vector<Branch>();
    ++reads_;
    highest_ = std::max(highest_, read.highest);
    if (!served_) ends_.add(ends);
    if (is_overdue()) late_.add(ends);
    for (const auto& other : read.histories)
        if (own != HistoryId::kNone && replaces(other, own, std::max(state.accepted_epoch, last.epoch()), ours))
            successor_ = other.lineage.id;
}

std::string Evidence::earlier_data() const {
    if (replica_.history().last() != Zxid{}) return {};
    if (const auto& path = replica_.options().evidence.set_aside; !path.empty())
        return "It does not begin with an empty tree, because " + path +
               " has earlier data. To use them, stop this server, remove its new zabd/, and rename that directory to "
               "zabd. Or start a member that has data, or use zabd restore. If they are not needed, move them "
               "elsewhere and start again.";
    if (highest_ == Zxid{}) return {};
    return "It does not begin with an empty tree, because its archive has earlier data, up to zxid=" + hex(highest_) +
           ". Start a member that has data, or use zabd restore. If they are not needed, configure an empty archive "
           "and start again.";
}

std::string Evidence::why_not_alone() const {
    ZABD_ASSERT(replica_.options().standalone());
    if (awaits_archive()) return "this server reads its archive.";
    if (const auto why = ends_.why_behind(replica_.identity().branch); !why.empty())
        return "this server " + why +
               ". So it is an old copy (stale), or has lost the end of its log. If another server has taken over, "
               "stop this one. Otherwise use zabd restore to get the archive's state, or zabd recover to continue with "
               "this one as a new history.";
    const auto& state = replica_.hard_state();
    if (state.has_history || replica_.history().last() != Zxid{} || is_founder(state)) return {};
    if (state.current_epoch != 0) return "this server has lost its history. Use zabd recover, or zabd restore.";
    const auto why = earlier_data();
    return why.empty() ? why : "this server is empty. " + why;
}

/// A member of a quorum may lag behind the archive, so only a fork counts against it.
std::string Evidence::judge(bool founded) {
    if (const auto successor = std::exchange(successor_, {}))
        return "the archive shows that history=" + history_text(*successor) + " has taken the place of ours";
    const auto late = std::exchange(late_, {});
    if (founded && highest_ != Zxid{})
        return "this history began with an empty tree while the archive could not be read, which has earlier data up "
               "to zxid=" +
               hex(highest_);
    const auto& state = replica_.hard_state();
    const bool alone = replica_.members().joint().voters().size() == 1;
    const auto ours = alone ? replica_.identity().branch : epoch_branch(state.timelines, state.current_epoch);
    const auto why = late.why_behind(ours);
    return !why.empty() && (alone || late.contradict(ours)) ? "this server " + why : "";
}

}  // namespace zabd::zab
