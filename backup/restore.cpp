#include "backup/restore.hpp"

#include "backup/new_history.hpp"
#include "backup/replay.hpp"
#include "backup/time_search.hpp"
#include "backup/verify.hpp"
#include "base/text.hpp"

#include <fmt/format.h>

#include <map>

namespace zabd::backup {
namespace {

using NewDirectories = std::vector<std::unique_ptr<storage::NewDirectory>>;

/// All before any is filled, so that a wrong one is noticed first.
Result<void> begin_directories(const RestoreOptions& options, NewDirectories& directories) {
    if (!options.log_to.empty() && options.log_to.size() != options.to.size())
        return failure(ErrorKind::kBadConfig, "give one --log-to for each --to, or none");
    std::map<std::filesystem::path, std::size_t> members;
    for (std::size_t member = 0; member < options.to.size(); ++member) {
        const auto& root = options.to[member];
        const auto& log_root = options.log_to.empty() ? root : options.log_to[member];
        for (const auto& place : {root, log_root}) {
            std::error_code ignored;
            const auto real =
                std::filesystem::weakly_canonical(std::filesystem::absolute(place / "zabd", ignored), ignored);
            if (members.emplace(real, member).first->second != member)
                return failure(ErrorKind::kBadConfig, place.string() + ": is given for two members");
        }
        auto directory = storage::NewDirectory::begin(root, log_root);
        if (!directory) return std::unexpected(directory.error());
        directories.push_back(std::move(*directory));
    }
    return {};
}

Result<Zxid> zxid_of(const Target& target, const Line& line) {
    if (target.time_ms) return zxid_at(*target.time_ms, &line, nullptr);
    return target.zxid.value_or(line.names().back().zxid);
}

std::string notes_of(const Replay& replay, const Line& line, const Target& target) {
    std::string notes;
    for (const auto& error : replay.passed_over()) notes += "note: took an earlier base for " + error.where + "\n";
    const auto& last = line.names().back();
    if (target.time_ms > last.time_ms && replay.zxid_seen() == last.zxid)
        notes +=
            "note: the archive ends at " + time_text(last.time_ms) + ". Later writes, if there were any, are missing\n";
    return notes;
}

std::string notes_of(const NewHistory& history, const Catalog& catalog) {
    const auto warning = history.warning();
    auto notes = warning.empty() ? "" : "note: " + warning + "\n";
    if (catalog.find(history.marks().lineage.id) != nullptr)
        notes +=
            "note: this history has served already. That is right for a member that comes late. For a second attempt, "
            "restore again without --id: otherwise the archive cannot tell the two apart\n";
    return notes;
}

/// All are complete before the first appears, so that an interrupted restore can be repeated.
Result<void> write_all(const NewHistory& history, const NewDirectories& directories) {
    for (const auto& directory : directories) {
        directory->hold_back();
        if (auto written = history.write(*directory); !written) return written;
    }
    for (const auto& directory : directories)
        if (auto moved = directory->move_into_place(); !moved) return moved;
    return {};
}

Result<std::string> restore_into(NewDirectories& directories, const RestoreOptions& options) {
    auto wishes = wishes_now();
    const auto catalog = Catalog::open(storage::real_file_system(), options.from);
    if (!catalog) return std::unexpected(catalog.error());
    const auto line = Line::choose(*catalog, options.history, options.target);
    if (!line) return std::unexpected(line.error());
    if (auto begun = begin_directories(options, directories); !begun) return std::unexpected(begun.error());
    const auto target = zxid_of(options.target, *line);
    if (!target) return std::unexpected(target.error());
    Replay replay({});
    if (auto read = replay.read_to(*line, *target); !read) return std::unexpected(read.error());

    const auto zxid = replay.zxid_seen();
    const auto& parent = *line->history_of(*target);
    wishes.parent = parent.real_id();
    wishes.epoch_known = catalog->files().rbegin()->first.zxid.epoch();
    wishes.state_time = WallTime{replay.time_ms()};
    wishes.epoch = options.epoch;
    wishes.id = options.id;
    const auto state = replay.release();
    const auto history = NewHistory::begin(*state, wishes);
    if (!history) return std::unexpected(history.error());
    if (auto written = write_all(*history, directories); !written) return std::unexpected(written.error());
    history->await_floor();

    auto report =
        fmt::format("restored {} of {}\n{}\n", moment_text(zxid, replay.time_ms()), parent.text(), history->text());
    report += notes_of(replay, *line, options.target) + notes_of(*history, *catalog);
    if (replay.header().members.empty()) return report;
    report += "if you start over, do not reuse the options below: each attempt needs an id of its own\n";
    return report +
           fmt::format(
               "further members get the same with --zxid {} --epoch {} --id {} --history {}. The members were:\n{}",
               hex(zxid), options.epoch.value_or(history->epoch()), history_text(history->marks().lineage.id),
               history_text(parent.lineage.id), members_text(replay.header().members));
}

}  // namespace

Result<std::string> restore(const RestoreOptions& options) {
    NewDirectories directories;
    auto report = restore_into(directories, options);
    if (!report && report.error().code != ErrorKind::kBadConfig)
        for (const auto& directory : directories) directory->keep_mark();
    return report;
}

}  // namespace zabd::backup
