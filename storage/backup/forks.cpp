#include "storage/backup/forks.hpp"

#include "zab/branches.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace zabd::backup {
namespace {

/// Collects the files of one branch, which are offered by falling zxids.
class BranchWalk {
public:
    explicit BranchWalk(const Branch& end) : files_{end}, reference_(end) {}

    bool offer(const Name& name, const Branch& file) {
        if (!zab::includes(reference_, file)) return false;
        files_.names.push_back(name);
        const auto writer = zab::writer_of(file.timelines, file.last);
        if (writer == TimelineId::kNone) return true;
        if (files_.id == TimelineId::kNone) files_.id = writer;
        if (zab::compare(reference_, file) == zab::Relation::kUnknown ||
            file.timelines.front().first < reference_.timelines.front().first)
            reference_ = file;
        return true;
    }

    BranchFiles finish() {
        std::ranges::reverse(files_.names);
        return std::move(files_);
    }

private:
    BranchFiles files_;
    Branch reference_;  // of the files so far, the one whose timelines go back furthest
};

}  // namespace

std::vector<BranchFiles> branches_in(const FileTimelines& files) {
    std::vector<BranchWalk> walks;
    for (const auto& [name, timelines] : files | std::views::reverse) {
        const auto file = committed_branch(timelines, name.zxid);
        bool taken = false;
        for (auto& walk : walks) taken = walk.offer(name, file) || taken;
        if (!taken) walks.emplace_back(file).offer(name, file);
    }
    std::vector<BranchFiles> branches(walks.size());
    std::ranges::transform(walks, branches.begin(), &BranchWalk::finish);
    // A header with nonsense for timelines may not even include itself.
    std::erase_if(branches, [](const BranchFiles& branch) { return branch.names.empty(); });
    return branches;
}

std::vector<Name> included_in(const Branch& end, const FileTimelines& files) {
    BranchWalk walk(end);
    for (const auto& [name, timelines] : files | std::views::reverse)
        walk.offer(name, committed_branch(timelines, name.zxid));
    return walk.finish().names;
}

Timelines timelines_since(Timelines timelines, Zxid from) {
    constexpr std::ptrdiff_t kEarlier = 3;  // for a reader that skips files
    const auto writer = std::ranges::find(timelines, zab::writer_of(timelines, from), &Timeline::id);
    if (writer != timelines.end() && writer - timelines.begin() > kEarlier)
        timelines.erase(timelines.begin(), writer - kEarlier);
    return timelines;
}

}  // namespace zabd::backup
