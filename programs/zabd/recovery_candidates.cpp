#include "programs/zabd/recovery_candidates.hpp"

#include "base/text.hpp"
#include "config/config.hpp"
#include "server/convert/in_place_migration.hpp"
#include "server/maintenance/archive_lookout.hpp"
#include "storage/backup/new_history.hpp"
#include "storage/contents.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::programs {
namespace {

namespace fs = std::filesystem;

HardState hard_state_of(const server::StoredState& stored) { return stored.hard_state.value_or(HardState{}); }

/// As far as its data show: a member has promised an epoch.
bool was_standalone(const server::StoredState& stored) {
    return stored.hard_state && stored.hard_state->accepted_epoch == 0;
}

std::string rivals_text(const zab::SourceConflict& rivals, std::span<const zab::RecoverySource> all,
                        std::span<const fs::path> places) {
    const auto one = places[rivals.one].string(), other = places[rivals.other].string();
    if (!rivals.forked)
        return fmt::format("{} and {} belong to different ensembles: leave one of them out", one, other);
    return fmt::format(
        "the history has forked, and each branch has writes that the other lacks: {} ends with {}, and {} with {}. "
        "Nothing was changed. Give --members only the directories of the branch to keep, and start the other members "
        "empty",
        one, zab::branch_text(all[rivals.one].branch()), other, zab::branch_text(all[rivals.other].branch()));
}

}  // namespace

Result<RecoveryCandidates> RecoveryCandidates::find(const std::vector<std::string>& members,
                                                    const std::vector<std::string>& more_targets,
                                                    config::Scripts scripts) {
    RecoveryCandidates candidates;
    for (const auto& member : members) {
        const auto place = ZABD_TRY(candidates.place_of(member, scripts));
        ZABD_TRY(candidates.add(place));
    }
    if (!candidates.best_.state)
        return failure(ErrorKind::kBadConfig,
                       "none of these directories has a history that can be read. If they are all mounted and "
                       "accessible, restore a backup instead\n" +
                           candidates.findings_);
    for (const auto& target : more_targets) {
        const auto place = ZABD_TRY(candidates.place_of(target, scripts));
        const bool has_data = ZABD_TRY(storage::real_file_system().exists(place.home()));
        if (has_data)
            return failure(ErrorKind::kBadConfig, place.root().string() + ": has data. Give it to --members instead");
        candidates.targets_.push_back(place);
    }
    if (!more_targets.empty() || (!candidates.targets_.empty() && !candidates.irreplaceable_)) return candidates;
    const auto why =
        candidates.irreplaceable_.value_or(Error{ErrorKind::kBadConfig, "none of these directories can be written"});
    return failure(why.code, why.where + ". Give an empty directory for the state with --to\n" + candidates.findings_);
}

Result<storage::Layout> RecoveryCandidates::place_of(const std::string& member, config::Scripts scripts) {
    if (std::error_code ignored; !fs::is_regular_file(member, ignored)) return storage::Layout(member);
    const auto config = ZABD_TRY(config::read_config(member, {}, scripts));
    if (!archives_.insert(config.backup.archive_directory).second) return config.layout();
    server::ArchiveLookout lookout(config, {});
    lookout.await(server::ArchiveLookout::Until::kTried,
                  config.backup.archive_store.empty() ? zab::kArchiveWait : std::chrono::minutes(1));
    for (const auto& read : lookout.take()) archived_ = std::max(archived_, read.highest);
    return config.layout();
}

void RecoveryCandidates::note(const storage::Layout& place, const std::string& finding) {
    findings_ += fmt::format("{}: {}\n", place.root().string(), finding);
}

Result<void> RecoveryCandidates::add(const storage::Layout& place) {
    std::error_code error;
    const auto is_same = [&](const fs::path& other) { return fs::equivalent(other, place.root(), error); };
    if (std::ranges::any_of(seen_, is_same)) {
        note(place, "given twice");
        return {};
    }
    seen_.push_back(place.root());
    const bool has_data = fs::exists(place.home(), error);
    if (error) {
        note(place, "not reachable: " + error.message());
        return {};
    }
    const auto migration = ZABD_TRY(server::check_migration({place.root(), place.log_root(), true}));
    if (migration == server::Migration::kDue)
        return failure(ErrorKind::kBadConfig,
                       place.root().string() +
                           ": has data of ZooKeeper. Start zabd on it, which migrates them, stop it, and try again");

    auto stored = server::read_stored_state(place);
    if (!stored && stored.error().code != ErrorKind::kCorrupt) return std::unexpected(stored.error());
    if (stored && !stored->state && !has_data) {
        const bool is_member = ZABD_TRY(storage::real_file_system().exists(place.root() / "myid"));
        note(place, is_member ? "empty" : "not reachable: there is neither zabd/ nor myid");
        if (is_member) targets_.push_back(place);
        return {};
    }
    if (!stored) note(place, "corrupt: " + stored.error().where);
    auto has_history = stored ? consider(place, std::move(*stored)) : false;
    const auto quarantines = ZABD_TRY(storage::quarantines_in(storage::real_file_system(), place));
    for (const auto& quarantine : quarantines) {
        if (!has_history || *has_history) break;
        auto aside = server::read_stored_state(quarantine);
        if (!aside && aside.error().code == ErrorKind::kIo) return std::unexpected(aside.error());
        if (aside) has_history = consider(quarantine, std::move(*aside));
        if (!aside) note(quarantine, "corrupt: " + aside.error().where);
    }
    if (!has_history) return std::unexpected(has_history.error());
    if (!has_data) {
        note(place, "is only read: it has no zabd/ in it, so it is not a dataDir");
        return {};
    }

    const auto replaceable = server::read_closed_metadata(place);
    if (replaceable) targets_.push_back(place);
    if (!replaceable) note(place, "is only read: " + replaceable.error().where);
    if (!replaceable && replaceable.error().code != ErrorKind::kIo) irreplaceable_ = replaceable.error();
    return {};
}

Result<bool> RecoveryCandidates::consider(const storage::Layout& place, server::StoredState stored) {
    const auto hard = hard_state_of(stored);
    const auto zxid = stored.state ? stored.state->zxid() : Zxid{};
    epoch_highest_ = std::max({epoch_highest_, hard.accepted_epoch, zxid.epoch()});
    if (!stored.has_history() || zxid == Zxid{}) {
        const bool corrupt = (hard.has_history || !stored.hard_state) && !stored.losses.empty();
        note(place, corrupt ? "corrupt: " + stored.losses.front() : "has no intact history");
        return false;
    }
    candidates_.push_back({.hard_state = hard,
                           .last = zxid,
                           .committed = hard.provisional ? Zxid{} : stored.checkpointed,
                           .tree_intact = stored.tree_intact,
                           .log_intact = stored.losses.empty()});
    places_.push_back(place.root());
    const auto best = zab::best_recovery_source(candidates_);  // at each one, so that only two states are in memory
    if (!best) return failure(ErrorKind::kBadConfig, rivals_text(best.error(), candidates_, places_));
    const auto id = zab::lineage_of(hard, zxid).id;
    note(place,
         fmt::format("epoch={} zxid={} nodes={} ensemble={:016x} history={}", candidates_.back().epoch(), hex(zxid),
                     stored.state->state().tree.node_count(), wire::ensemble_number(hard.secret).value_or(0),
                     id == HistoryId::kNone ? "unknown" : history_text(id)));
    for (const auto& loss : stored.losses) findings_ += "    corrupt: " + loss + "\n";
    if (*best + 1 == candidates_.size()) {
        best_ = std::move(stored);
        best_place_ = place.root();
    }
    return true;
}

std::string RecoveryCandidates::plan() const {
    std::string targets;
    for (const auto& target : targets_) targets += " " + target.root().string();
    return fmt::format(
        "{}\nThe best is {}. These directories get its state, as a new history:{}\n{}"
        "- Writes after {} are lost, even if they were acknowledged.\n"
        "- Its last writes count, even if they were never acknowledged.\n"
        "- All sessions end, and their ephemerals and locks are gone: sessions={}.\n"
        "{}{}",
        findings_, best_place_.string(), targets,
        best_.tree_intact ? "" : "- Its tree has holes, as said above. A backup may be the better choice.\n",
        hex(best_.state->zxid()), best_.state->sessions().size(),
        archived_ > best_.state->zxid()
            ? "- The archive goes further, up to " + hex(archived_) + ". zabd restore may be the better choice.\n"
            : "",
        was_standalone(best_) ? "" : "- The other members must stay stopped until their directories are empty.\n");
}

Result<std::string> RecoveryCandidates::recover(Purpose purpose) {
    std::vector<std::unique_ptr<storage::NewDirectory>> targets;  // all are locked before any is changed
    for (const auto& place : targets_) {
        // No server starts on a directory that begin() has left unfinished. It refuses one with other files.
        auto target = storage::NewDirectory::begin(place);
        if (!target && target.error().code == ErrorKind::kBadConfig) target = storage::NewDirectory::replace(place);
        if (!target) return std::unexpected(target.error());
        targets.push_back(std::move(*target));
    }
    const bool alone = was_standalone(best_) && targets_.size() == 1;
    auto wishes = backup::default_history_options();
    wishes.parent = zab::lineage_of(hard_state_of(best_), best_.state->zxid()).id;
    wishes.epoch_replaced = epoch_highest_;
    wishes.purpose = purpose;
    wishes.epoch_known = archived_.epoch();
    const auto history = ZABD_TRY(backup::NewHistory::begin(*best_.state, wishes));
    auto report = history.text() + "\n";
    for (const auto& target : targets) {
        ZABD_TRY(history.write(*target));
        if (!target->quarantine().empty()) report += "the former data are in " + target->quarantine().string() + "\n";
    }
    if (const auto warning = history.warning(); !warning.empty()) report += "note: " + warning + "\n";
    report += backup::NewHistory::revocation_advice("after this state") + backup::NewHistory::kLockAdvice;
    if (alone) return report + "Start the server with " + targets_.front().root().string() + " as its dataDir.\n";
    return report +
           "List the members that you have now in every zoo.cfg, as server.N lines without dynamicConfigFile.\n"
           "Start the recovered ones. Then start all others empty, with only myid in dataDir.\n";
}

}  // namespace zabd::programs
