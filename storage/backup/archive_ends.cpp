#include "storage/backup/archive_ends.hpp"

#include "zab/branches.hpp"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace zabd::backup {
namespace {

constexpr std::size_t kRunsMax = 8;

/// Files that are taken to be of one history.
struct FileRun {
    Name highest{};
    std::int64_t first_ms = INT64_MAX;
    std::int64_t last_ms = INT64_MIN;

    void add(const Name& name) {
        highest = name;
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
                                   const StartingServer& server) {
    zab::ArchiveRead read{.highest = names.empty() ? Zxid{} : names.back().zxid};
    if (server.history == HistoryId::kNone) return read;
    std::map<HistoryId, std::pair<zab::ArchivedHistory, FileTimelines>> found;
    for (const auto& run : runs_to_read(names, server.last)) {
        auto header = read_header(run.highest);
        if (!header && header.error().code == ErrorKind::kCorrupt) continue;
        if (!header) return std::unexpected(header.error());
        const zab::ArchivedHistory first{header->lineage, {}, WallTime{run.first_ms}, WallTime{run.last_ms}};
        auto& [history, files] = found.try_emplace(header->lineage.id, first, FileTimelines()).first->second;
        history.first_written = std::min(history.first_written, first.first_written);
        history.last_written = std::max(history.last_written, first.last_written);
        files.emplace(run.highest, std::move(header->timelines));
    }
    for (auto& [id, entry] : found) {
        auto& [history, files] = entry;
        history.ends = id == server.history ? server.ends_with(std::move(files)) : ends_of(files);
        read.histories.push_back(std::move(history));
    }
    return read;
}

}  // namespace zabd::backup
