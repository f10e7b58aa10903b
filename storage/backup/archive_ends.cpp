#include "storage/backup/archive_ends.hpp"

#include "storage/backup/time_crossings.hpp"
#include "zab/branches.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

namespace zabd::backup {
namespace {

constexpr std::size_t kRunsMax = 8;

/// Files that are taken to be of one history.
struct FileRun {
    std::vector<Name> last{};  // a few, the highest first
    std::int64_t first_ms = INT64_MAX;
    std::int64_t last_ms = INT64_MIN;

    void add(const Name& name) {
        constexpr std::size_t kTriedMax = 3;
        if (last.size() == kTriedMax) last.pop_back();
        last.insert(last.begin(), name);
        first_ms = std::min(first_ms, name.time_ms);
        last_ms = std::max(last_ms, name.time_ms);
    }
};

std::vector<FileRun> runs_to_read(std::span<const Name> names, Zxid last) {
    const auto beyond = std::ranges::upper_bound(names, last, {}, &Name::zxid);
    std::map<std::pair<std::int32_t, Epoch>, FileRun> later;
    for (const auto& name : std::span(beyond, names.end())) later[{name.server, name.zxid.epoch()}].add(name);
    std::vector<FileRun> runs;
    runs.reserve(later.size() + 1);
    for (const auto& [key, run] : later) runs.push_back(run);
    std::ranges::stable_sort(runs, std::greater(), &FileRun::last_ms);
    runs.resize(std::min(runs.size(), kRunsMax));
    if (beyond != names.begin()) runs.emplace_back();
    for (const auto& name : std::span(names.begin(), beyond)) runs.back().add(name);
    return runs;
}

/// The header of the last readable file, or the error of the highest.
Result<Header> last_header(const FileRun& run, const std::function<Result<Header>(const Name&)>& read_header) {
    auto highest = read_header(run.last.front());
    for (const auto& name : run.last | std::views::drop(1)) {
        if (highest) break;
        if (auto earlier = read_header(name)) return earlier;
    }
    return highest;
}

std::vector<Branch> ends_of(const FileTimelines& files) {
    std::vector<Branch> ends;
    for (auto& branch : branches_in(files)) ends.push_back(std::move(branch.end));
    return ends;
}

}  // namespace

std::vector<Branch> StartingServer::ends_with(FileTimelines files) const {
    files.insert(positions.begin(), positions.end());
    // A member that was started alone must not keep the healthy majority from serving.
    std::erase_if(files, [&](const auto& file) {
        const auto* writer = zab::find_writer(file.second, file.first.zxid);
        return !votes_alone && writer != nullptr && writer->alone;
    });
    return ends_of(files);
}

Result<zab::ArchiveRead> read_ends(std::span<const Name> names,
                                   const std::function<Result<Header>(const Name&)>& read_header,
                                   const StartingServer& server, const std::function<bool(const Name&)>& is_withheld) {
    zab::ArchiveRead read{.highest = names.empty() ? Zxid{} : names.back().zxid};
    if (server.history == HistoryId::kNone) return read;
    std::map<HistoryId, std::pair<zab::ArchivedHistory, FileTimelines>> found;
    const auto runs = runs_to_read(names, server.last);
    for (const auto& run : runs) {
        const auto& highest = run.last.front();
        auto header = last_header(run, read_header);
        if (!header && header.error().code == ErrorKind::kCorrupt) continue;
        if (!header && is_withheld && is_withheld(highest)) {
            const auto& own = runs.back().last.front();
            if (own.zxid <= server.last && run.last_ms + TimeCrossings::kWrongClockMs < own.time_ms) continue;
            if (highest.zxid <= server.last) header = Header{.lineage = {server.history}};
        }
        if (!header) return std::unexpected(header.error());
        const zab::ArchivedHistory first{header->lineage, {}, WallTime{run.first_ms}, WallTime{run.last_ms}};
        auto& [history, files] = found.try_emplace(header->lineage.id, first, FileTimelines()).first->second;
        history.first_written = std::min(history.first_written, first.first_written);
        history.last_written = std::max(history.last_written, first.last_written);
        if (!header->timelines.empty()) files.emplace(Name::of(*header), std::move(header->timelines));
        files.try_emplace(highest);
    }
    for (auto& [id, entry] : found) {
        auto& [history, files] = entry;
        history.ends = id == server.history ? server.ends_with(std::move(files)) : ends_of(files);
        read.histories.push_back(std::move(history));
    }
    return read;
}

}  // namespace zabd::backup
