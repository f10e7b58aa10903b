#include "storage/backup/restore.hpp"

#include "base/text.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/later_revocations.hpp"
#include "storage/backup/new_history.hpp"
#include "storage/backup/replay.hpp"
#include "storage/backup/time_search.hpp"
#include "storage/backup/verify.hpp"
#include "znode/tenants.hpp"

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

/// Returns lines for the operator.
Result<std::string> begin_replacement(const RestoreOptions& options, NewDirectories& directories) {
    const storage::Layout layout(options.to.at(0), options.log_to.at(0));
    const auto moved = ZABD_TRY(storage::set_data_aside(layout));
    auto directory = ZABD_TRY(storage::NewDirectory::begin(layout, storage::OtherFiles::kTolerate));
    directories.push_back(std::move(directory));
    std::string lines;
    for (const auto& path : moved) lines += "former data are in " + path.string() + "\n";
    return lines;
}

Result<Zxid> zxid_of(const RecoveryTarget& target, const HistoryChain& chain) {
    if (target.time_ms) return zxid_at(*target.time_ms, &chain, nullptr);
    return target.zxid.value_or(chain.names().back().zxid);
}

std::string notes_of(const Replay& replay, const HistoryChain& chain, const RestoreOptions& options) {
    const auto& target = options.target;
    std::string notes;
    for (const auto& note : chain.catalog().listing().notes()) notes += "note: " + note + "\n";
    if (replay.header().stale) notes += "note: " + stale_text(replay.header()) + "\n";
    for (const auto& error : replay.skipped_bases())
        notes += "note: used an earlier base backup because of " + error.where + "\n";
    if (const auto& unreadable = chain.catalog().unreadable(); !unreadable.empty())
        notes += fmt::format(
            "note: files that could not be read, so that a fork or another history in them would go unnoticed: {}. The "
            "last is {}\n",
            unreadable.size(), unreadable.rbegin()->second.where);
    const auto& last = chain.names().back();
    if (target.time_ms > last.time_ms && replay.zxid_seen() == last.zxid)
        notes +=
            "note: the archive ends at " + time_text(last.time_ms) + ". Later writes, if there were any, are missing\n";
    const auto& replaced = options.replaced;
    if (replaced && replaced->history == chain.histories().front()->lineage.id && replaced->zxid > last.zxid &&
        replay.zxid_seen() == last.zxid)
        notes += "note: the former data go further, up to zxid=" + hex(replaced->zxid) +
                 ". To keep those writes, move back those with the highest number, and use zabd recover instead\n";
    return notes;
}

/// A restore also takes back the tenants and grants that came later. Without `last`, the archive ends here.
std::string notes_on_tenants(const Replay& replay, const std::optional<LastRecords>& last) {
    const auto& restored = replay.state().state().tenants;
    const auto listed = "note: the restored tenants: " + tenants_text(restored) + "\n";
    if (!last) return restored.empty() ? "" : listed;
    if (!last->is_complete)
        return listed +
               "note: the end of the archive is unreadable. If tenants were added or changed later, repeat that before "
               "clients connect\n";
    const auto& latest = last->state->state().tenants;
    if (restored.empty() && latest.empty()) return {};
    auto notes = listed;
    latest.for_each([&](const znode::Tenant& tenant) {
        const auto* former = restored.named(tenant.name);
        const auto name = printable(tenant.name);
        if (!former || former->subtree != tenant.subtree) {
            notes += fmt::format(
                "note: the tenant {} was added later, so it does not protect {}. Repeat zabctl tenant add before "
                "clients connect\n",
                name, printable(tenant.subtree));
        } else if (*former != tenant) {
            notes += fmt::format(
                "note: the tenant {} was changed later, so it has its earlier grants and limits. Repeat zabctl tenant "
                "change before clients connect\n",
                name);
        }
    });
    restored.for_each([&](const znode::Tenant& tenant) {
        if (!latest.named(tenant.name))
            notes += fmt::format("note: the tenant {} was removed later, and is back with its grants\n",
                                 printable(tenant.name));
    });
    return notes;
}

/// What a restore takes from the archive.
struct ArchivedState {
    Replay replay;
    HistoryFiles history;
    LaterRevocations revocations;
    std::string notes;
    Epoch epoch_highest = 0;  // of any file
    bool id_has_served = false;
};

Result<ArchivedState> read_archived_state(const HistoryChain& chain, const RestoreOptions& options) {
    const auto target = ZABD_TRY(zxid_of(options.target, chain));
    const auto why = chain.catalog().listing().why_incomplete();
    if (why && !options.target.zxid && target == chain.names().back().zxid)
        return failure(ErrorKind::kCorrupt, fmt::format("{}: {}. To restore without them, give --zxid {}",
                                                        chain.catalog().place(), *why, hex(target)));
    Replay replay({});
    ZABD_TRY(replay.read_to(chain, target));
    const auto& end = chain.names().back();
    const auto last = replay.zxid_seen() < end.zxid ? std::optional(read_last_records(chain)) : std::nullopt;
    LaterRevocations revocations(replay.state());
    if (last) revocations.add(*last, true);
    revocations.add_others(chain, replay.time_ms(), options.id);
    for (auto* archive : options.archives) revocations.add_archive(*archive, chain, replay.time_ms(), options.id);
    auto notes =
        notes_of(replay, chain, options) + notes_on_tenants(replay, last) + revocations.notes() +
        NewHistory::revocation_advice("after " + time_text(std::max(end.time_ms, revocations.known_until_ms())));
    return ArchivedState{.replay = std::move(replay),
                         .history = *chain.history_of(target),
                         .revocations = std::move(revocations),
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

Result<std::string> restore_into(NewDirectories& directories, Store& store, const RestoreOptions& options) {
    const LiveArchive archive{store, {.awaits_copies = true, .progress = options.progress}, options.history};
    std::optional<Result<void>> begun;
    auto archived = archive.read([&](const Catalog& catalog) -> Result<ArchivedState> {
        const bool chooses = options.takes_newest && !options.history;
        const auto wanted = chooses ? newest_history(catalog, options.target) : options.history;
        const auto chain = ZABD_TRY(HistoryChain::choose(catalog, wanted, options.target));
        if (!begun) begun = options.replaced ? Result<void>() : begin_directories(options, directories);
        if (!*begun) return std::unexpected(begun->error());
        return read_archived_state(chain, options);
    });
    if (!archived) return std::unexpected(archived.error());

    if (archived->id_has_served && options.replaced && options.replaced->history == options.id)
        return failure(ErrorKind::kBadConfig,
                       "this member has that history already. To start over, restore one member without --id and "
                       "--epoch, and use the command that it prints");

    if (options.progress != nullptr) options.progress->step = Progress::Step::kWriting;
    auto& replay = archived->replay;
    const auto zxid = replay.zxid_seen();
    const auto& parent = archived->history;
    auto history_options = default_history_options();
    history_options.parent = parent.real_id();
    history_options.epoch_known = std::max(archived->epoch_highest, options.replaced.value_or(ReplacedData()).epoch);
    history_options.state_time = WallTime{replay.time_ms()};
    history_options.epoch = options.epoch;
    history_options.id = options.id;
    history_options.purpose = options.purpose;
    const auto state = replay.release();
    archived->revocations.apply_to(*state);
    const auto history = ZABD_TRY(NewHistory::begin(*state, history_options));
    const auto set_aside = ZABD_TRY(options.replaced ? begin_replacement(options, directories) : "");
    ZABD_TRY(write_all(history, directories));
    history.await_floor();

    auto report = fmt::format("restored {} of {}\n{}\n", recovery_point_text(zxid, replay.time_ms()), parent.text(),
                              history.text());
    report += set_aside + archived->notes + notes_of(history, *archived) + NewHistory::kLockAdvice;
    if (replay.header().members.empty()) return report;
    report += "if you start over, do not reuse the options below: each attempt needs an id of its own\n";
    // Scripts search the sentence for its options. The command writes them with =, so that they are found once.
    const auto same = [&](char separator) {
        return fmt::format("--zxid{0}{1} --epoch{0}{2} --id{0}{3} --history{0}{4}", separator, hex(zxid),
                           options.epoch.value_or(history.epoch()), history_text(history.marks().lineage.id),
                           history_text(parent.id()));
    };
    if (!options.replaced)
        report += fmt::format("further members get the same with {}. The members were:\n{}", same(' '),
                              members_text(replay.header().members));
    return report + fmt::format("on each further member, {} run:\n  {} {}\n",
                                options.replaced ? "before you start any," : "with its own directories,",
                                options.command, same('='));
}

}  // namespace

std::string tenants_text(const znode::Tenants& tenants) {
    std::string text;
    tenants.for_each([&](const znode::Tenant& tenant) {
        if (!tenant.subtree.empty())
            text +=
                fmt::format("{}{} ({})", text.empty() ? "" : ", ", printable(tenant.name), printable(tenant.subtree));
    });
    return text.empty() ? "none" : text;
}

Result<std::string> restore(Store& store, const RestoreOptions& options) {
    NewDirectories directories;
    auto report = restore_into(directories, store, options);
    if (!report && report.error().code != ErrorKind::kBadConfig)
        for (const auto& directory : directories) directory->keep_marker();
    return report;
}

}  // namespace zabd::backup
