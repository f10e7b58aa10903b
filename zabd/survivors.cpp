#include "zabd/survivors.hpp"

#include "backup/new_history.hpp"
#include "base/text.hpp"
#include "server/config/config.hpp"
#include "server/convert/adoption.hpp"
#include "wire/ensemble_key.hpp"
#include "zab/ensemble_id.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::server {
namespace {

/// Without it the directory can neither be read nor be replaced.
Result<void> check_hard_state(const std::filesystem::path& data_dir, const std::filesystem::path& log_dir) {
    const auto directory = storage::DataDir::open(data_dir, log_dir);
    if (!directory) return std::unexpected(directory.error());
    const auto file =
        storage::HardStateFile::open(storage::real_file_system(), (*directory)->hard_state_path(), std::nullopt);
    return file ? Result<void>() : std::unexpected(file.error());
}

/// Zxids of different ensembles say nothing about each other, unless one was recovered from the other.
bool are_rivals(const StoredState& one, const StoredState& other) {
    const auto [low, high] = std::minmax(one.hard_state.current_epoch, other.hard_state.current_epoch);
    return high - low <= zab::kRestoreEpochGap && zab::foreign(zab::ensemble_id(one.hard_state, one.state->zxid()),
                                                               zab::ensemble_id(other.hard_state, other.state->zxid()));
}

}  // namespace

Result<Survivors> Survivors::find(const std::vector<std::string>& members) {
    Survivors survivors;
    for (const auto& member : members) {
        const auto directory = directory_of(member);
        if (!directory) return std::unexpected(directory.error());
        const auto found = survivors.add(*directory);
        if (!found) return std::unexpected(found.error());
        survivors.findings_ += fmt::format("{}: {}\n", directory->data_dir.string(), *found);
    }
    if (survivors.best_.state) return survivors;
    return failure(ErrorKind::kBadConfig,
                   "none of these directories has a history, so restore a backup instead\n" + survivors.findings_);
}

Result<Survivors::Directory> Survivors::directory_of(const std::string& member) {
    if (std::error_code ignored; !std::filesystem::is_regular_file(member, ignored)) return Directory{member, member};
    const auto config = read_config(member);
    if (!config) return std::unexpected(config.error());
    return Directory{config->data_dir, config->log_dir};
}

Result<std::string> Survivors::add(const Directory& directory) {
    std::error_code error;
    for (const auto& other : reachable_)
        if (std::filesystem::equivalent(other.data_dir, directory.data_dir, error)) return "given twice";
    const bool has_data = std::filesystem::exists(directory.data_dir / "zabd" / "format", error);
    if (error) return "not reachable: " + error.message();
    const auto adoption = check_adoption({directory.data_dir, directory.log_dir, true});
    if (!adoption) return std::unexpected(adoption.error());
    if (*adoption == Adoption::kDue)
        return failure(ErrorKind::kBadConfig,
                       directory.data_dir.string() +
                           ": has data of ZooKeeper. Start zabd on it, which takes them over, stop it, and try again");
    if (!has_data && !std::filesystem::exists(directory.data_dir / "myid", error))
        return "not reachable: there is neither zabd/ nor myid";
    if (const auto opened = has_data ? check_hard_state(directory.data_dir, directory.log_dir) : Result<void>();
        !opened) {
        if (opened.error().code != ErrorKind::kDamaged) return std::unexpected(opened.error());
        return failure(ErrorKind::kDamaged, opened.error().where +
                                                ".\nThis directory may be the best one. If the file is zabd/members, "
                                                "remove it and try again. Otherwise leave the directory out");
    }
    reachable_.push_back(directory);
    if (!has_data) return "empty";

    auto stored = read_stored_state(directory.data_dir, directory.log_dir);
    if (!stored && stored.error().code == ErrorKind::kDamaged) return "damaged: " + stored.error().where;
    if (!stored) return std::unexpected(stored.error());
    const auto hard = stored->hard_state;
    const auto zxid = stored->state->zxid();
    epoch_highest_ = std::max({epoch_highest_, hard.accepted_epoch, zxid.epoch()});
    if (!hard.has_history || zxid == Zxid{} || zxid < hard.fuzzy_until) return "has no whole history";
    if (best_.state && are_rivals(best_, *stored))
        return failure(ErrorKind::kBadConfig,
                       fmt::format("{} and {} belong to different ensembles: leave one of them out",
                                   best_place_.string(), directory.data_dir.string()));
    auto text = fmt::format("epoch={} zxid={} nodes={} ensemble={:016x}", hard.current_epoch, hex(zxid),
                            stored->state->state().tree.node_count(), wire::ensemble_number(hard.secret).value_or(0));
    if (!best_.state ||
        std::pair(hard.current_epoch, zxid) > std::pair(best_.hard_state.current_epoch, best_.state->zxid())) {
        best_ = std::move(*stored);
        best_place_ = directory.data_dir;
    }
    return text;
}

std::string Survivors::plan() const {
    return fmt::format(
        "{}\nThe best is {}. Every reachable directory gets its state, as a new ensemble in epoch {}.\n"
        "- Writes after {} are lost, even if other members have acknowledged them.\n"
        "- Its last writes count, even if they were never acknowledged.\n"
        "- All sessions end, and their ephemerals and locks are gone: sessions={}.\n"
        "- The other members must stay stopped until their directories are empty.\n",
        findings_, best_place_.string(), backup::raised_epoch(epoch_highest_), hex(best_.state->zxid()),
        best_.state->sessions().size());
}

Result<std::string> Survivors::recover() {
    std::vector<std::unique_ptr<storage::NewDirectory>> targets;  // all are locked before any is changed
    for (const auto& directory : reachable_) {
        auto target = storage::NewDirectory::replace(directory.data_dir, directory.log_dir);
        if (!target) return std::unexpected(target.error());
        targets.push_back(std::move(*target));
    }
    const auto history = backup::NewHistory::begin(*best_.state, backup::raised_epoch(epoch_highest_));
    if (!history) return std::unexpected(history.error());
    auto report = history->text() + "\n";
    for (const auto& target : targets) {
        if (auto written = history->write(*target); !written) return std::unexpected(written.error());
        if (!target->quarantine().empty()) report += "the former data are in " + target->quarantine().string() + "\n";
    }
    return report +
           "List the members that you have now in every zoo.cfg, as server.N lines without dynamicConfigFile.\n"
           "Start the recovered ones. Then start all others with empty directories.\n";
}

}  // namespace zabd::server
