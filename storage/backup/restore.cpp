#include "storage/backup/restore.hpp"

#include "base/suggestions.hpp"
#include "base/text.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/new_history.hpp"
#include "storage/backup/replay.hpp"
#include "storage/backup/time_search.hpp"
#include "storage/backup/verify.hpp"

#include <fmt/format.h>

#include <map>

namespace zabd::backup {
namespace {

using NewDirectories = std::vector<std::unique_ptr<storage::NewDirectory>>;

/// Prepares all directories before it fills any, so that a wrong path is reported early.
Result<void> begin_directories(const RestoreOptions& options, NewDirectories& directories) {
    if (!options.log_to.empty() && options.log_to.size() != options.to.size())
        return failure(ErrorKind::kBadConfig, "give one --log-to for each --to, or none");
    std::map<std::filesystem::path, std::size_t> members;
    for (std::size_t member = 0; member < options.to.size(); ++member) {
        const auto& root = options.to[member];
        const auto& log_root = options.log_to.empty() ? root : options.log_to[member];
        for (const auto& place : {root, log_root}) {
            std::error_code ignored;
            const auto real = std::filesystem::weakly_canonical(
                std::filesystem::absolute(storage::Layout(place).home(), ignored), ignored);
            if (members.emplace(real, member).first->second != member)
                return failure(ErrorKind::kBadConfig, place.string() + ": is given for two members");
        }
        auto directory = ZABD_TRY(storage::NewDirectory::begin(storage::Layout(root, log_root)));
        directories.push_back(std::move(directory));
    }
    return {};
}

Result<Zxid> zxid_of(const RecoveryTarget& target, const HistoryChain& chain) {
    if (target.time_ms) return zxid_at(*target.time_ms, &chain, nullptr);
    return target.zxid.value_or(chain.names().back().zxid);
}

std::string notes_of(const Replay& replay, const HistoryChain& chain, const RecoveryTarget& target) {
    std::string notes;
    for (const auto& error : replay.skipped_bases())
        notes += "note: used an earlier base backup because of " + error.where + "\n";
    const auto& last = chain.names().back();
    if (target.time_ms > last.time_ms && replay.zxid_seen() == last.zxid)
        notes +=
            "note: the archive ends at " + time_text(last.time_ms) + ". Later writes, if there were any, are missing\n";
    return notes;
}

/// What a restore takes from the archive.
struct ArchivedState {
    Replay replay;
    HistoryFiles history;
    std::string notes;
    Epoch epoch_highest = 0;  // of any file
    bool id_has_served = false;
};

Result<ArchivedState> read_archived_state(const HistoryChain& chain, const RestoreOptions& options) {
    const auto target = ZABD_TRY(zxid_of(options.target, chain));
    Replay replay({});
    ZABD_TRY(replay.read_to(chain, target));
    auto notes = notes_of(replay, chain, options.target);
    return ArchivedState{.replay = std::move(replay),
                         .history = *chain.history_of(target),
                         .notes = std::move(notes),
                         .epoch_highest = chain.catalog().files().rbegin()->first.zxid.epoch(),
                         .id_has_served = options.id && !chain.catalog().branches_of(*options.id).empty()};
}

std::string notes_of(const NewHistory& history, const ArchivedState& archived) {
    const auto warning = history.warning();
    auto notes = warning.empty() ? "" : "note: " + warning + "\n";
    if (archived.id_has_served)
        notes +=
            "note: this history has served already. That is right for a member that comes late. For a second attempt, "
            "restore again without --id: otherwise the archive cannot tell the two apart\n";
    return notes;
}

/// Completes all directories before it renames the first into place, so that an interrupted restore can be retried.
Result<void> write_all(const NewHistory& history, const NewDirectories& directories) {
    for (const auto& directory : directories) {
        directory->defer_rename();
        ZABD_TRY(history.write(*directory));
    }
    for (const auto& directory : directories) ZABD_TRY(directory->move_into_place());
    return {};
}

Result<std::string> restore_into(NewDirectories& directories, const RestoreOptions& options) {
    auto history_options = default_history_options();
    const LiveArchive archive{storage::real_file_system(), options.from, {.awaits_copies = true}, options.history};
    std::optional<Result<void>> begun;
    auto archived = archive.read([&](const Catalog& catalog) -> Result<ArchivedState> {
        const auto chain = ZABD_TRY(HistoryChain::choose(catalog, options.history, options.target));
        if (!begun) begun = begin_directories(options, directories);
        if (!*begun) return std::unexpected(begun->error());
        return read_archived_state(chain, options);
    });
    if (!archived) return std::unexpected(archived.error());

    auto& replay = archived->replay;
    const auto zxid = replay.zxid_seen();
    const auto& parent = archived->history;
    history_options.parent = parent.real_id();
    history_options.epoch_known = archived->epoch_highest;
    history_options.state_time = WallTime{replay.time_ms()};
    history_options.epoch = options.epoch;
    history_options.id = options.id;
    const auto state = replay.release();
    const auto history = ZABD_TRY(NewHistory::begin(*state, history_options));
    ZABD_TRY(write_all(history, directories));
    history.await_floor();

    auto report = fmt::format("restored {} of {}\n{}\n", recovery_point_text(zxid, replay.time_ms()), parent.text(),
                              history.text());
    report += archived->notes + notes_of(history, *archived) + NewHistory::kLockAdvice;
    if (replay.header().members.empty()) return report;
    report += "if you start over, do not reuse the options below: each attempt needs an id of its own\n";
    // Scripts search the sentence for its options. The command writes them with =, so that they are found once.
    const auto same = [&](char separator) {
        return fmt::format("--zxid{0}{1} --epoch{0}{2} --id{0}{3} --history{0}{4}", separator, hex(zxid),
                           options.epoch.value_or(history.epoch()), history_text(history.marks().lineage.id),
                           history_text(parent.id()));
    };
    report += fmt::format("further members get the same with {}. The members were:\n{}", same(' '),
                          members_text(replay.header().members));
    return report +
           fmt::format(
               "on each further member, with its own directories, run:\n  zabd restore --from {} --to {}{} {}\n",
               shell_word(options.from.string()), shell_word(options.to.front().string()),
               options.log_to.empty() ? "" : " --log-to " + shell_word(options.log_to.front().string()), same('='));
}

}  // namespace

Result<std::string> restore(const RestoreOptions& options) {
    NewDirectories directories;
    auto report = restore_into(directories, options);
    if (!report && report.error().code != ErrorKind::kBadConfig)
        for (const auto& directory : directories) directory->keep_marker();
    return report;
}

}  // namespace zabd::backup
