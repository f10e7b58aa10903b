#include "server/upkeep/snapshot_commands.hpp"

#include "backup/new_history.hpp"
#include "backup/zookeeper_snapshot.hpp"
#include "base/text.hpp"
#include "wire/ensemble_key.hpp"

#include <spdlog/spdlog.h>

#include <future>

namespace zabd::server {
namespace {

constexpr std::chrono::seconds kAnswerMax{5};

/// A file that is removed at the end of the scope.
struct TemporarySnapshot {
    explicit TemporarySnapshot(const Config& config) : path(config.data_dir / "snapshot.unfinished") {}
    ~TemporarySnapshot() { (void)storage::real_file_system().remove(path); }
    TemporarySnapshot(const TemporarySnapshot&) = delete;
    TemporarySnapshot& operator=(const TemporarySnapshot&) = delete;

    std::filesystem::path path;
};

Result<std::unique_ptr<core::ImportedState>> state_of_snapshot(const Config& config, std::string snapshot) {
    const TemporarySnapshot temporary(config);
    const auto file = storage::real_file_system().create(temporary.path, true);
    if (!file) return std::unexpected(file.error());
    if (auto written = (*file)->write_at(0, std::exchange(snapshot, {})); !written)
        return std::unexpected(written.error());
    auto state = backup::load_zookeeper_snapshot(temporary.path);
    if (state || state.error().code != ErrorKind::kDamaged) return state;
    return failure(ErrorKind::kBadConfig,
                   "the body is not a whole, uncompressed snapshot of ZooKeeper: " + state.error().where);
}

std::filesystem::path restore_note(const Config& config) { return config.data_dir / "zabd" / "restored"; }

/// Notes that this member has had its restore command for the ensemble. False: it had it before.
Result<bool> note_restore(const Config& config, std::uint64_t ensemble) {
    auto& files = storage::real_file_system();
    const auto path = restore_note(config);
    const auto file = files.open_to_read(path);
    if (file && storage::read_whole(**file).value_or("") == hex(ensemble)) return false;
    if (auto noted = storage::replace_file(files, path, hex(ensemble)); !noted) return std::unexpected(noted.error());
    return true;
}

/// An empty member joins those that were restored before it. Its own command must then not begin yet another history.
Result<bool> has_joined_restored(const Config& config, const HardState& own, const core::ImportedState& state) {
    const auto epoch = own.lineage.restored() ? own.lineage.first.epoch()
                                              : own.current_epoch - own.current_epoch % backup::kEpochStep;  // by 0.2.0
    const auto ensemble = backup::ensemble_of(state, epoch);
    if (!config.ensemble || wire::ensemble_number(own.secret) != ensemble) return false;
    return note_restore(config, ensemble);
}

Result<void> replace_data(const Config& config, const backup::NewHistory& history) {
    const auto directory = storage::NewDirectory::replace(config.data_dir, config.log_dir);
    if (!directory) return std::unexpected(directory.error());
    (*directory)->keep_members();
    const auto ensemble = history.marks().ensemble;
    const bool joined_meanwhile = (*directory)->ensemble() == ensemble;
    if (auto written = joined_meanwhile ? Result<void>() : history.write(**directory); !written) return written;
    spdlog::warn("restored a snapshot, and {}", history.text());
    if (const auto warning = history.warning(); !warning.empty()) spdlog::warn("{}", warning);
    if (const auto& aside = (*directory)->quarantine(); !aside.empty())
        spdlog::info("the former data are in {}", aside.string());
    if (auto noted = note_restore(config, ensemble.value_or(0)); !noted) return std::unexpected(noted.error());
    return {};
}

/// Waits until the thread that runs the server has closed the data and replaced them.
RestoredSnapshot replace_when_closed(const Config& config, DataAccess& access, const backup::NewHistory& history,
                                     Zxid zxid) {
    auto replaced = std::make_shared<std::promise<Result<void>>>();
    auto outcome = replaced->get_future();
    const auto pause = std::make_shared<std::promise<void>>();
    const auto begun = access.reopen([&config, &history, replaced, answered = pause->get_future().share()] {
        replaced->set_value(replace_data(config, history));
        answered.wait_for(kAnswerMax);
    });
    replaced.reset();
    const auto done = begun ? outcome.get() : begun;
    if (done) return {zxid, pause};
    spdlog::error("cannot restore a snapshot: {}", done.error().where);
    return {std::unexpected(done.error()), pause};
}

}  // namespace

Result<TakenSnapshot> take_snapshot(const Config& config, DataAccess& access) {
    if (auto written = access.await_checkpoint(); !written) return std::unexpected(written.error());
    const TemporarySnapshot temporary(config);
    const auto zxid =
        backup::write_zookeeper_snapshot(*access.source(config.backup.mebibytes_per_second), temporary.path);
    if (!zxid) return std::unexpected(zxid.error());
    auto file = storage::real_file_system().open_to_read(temporary.path);
    if (!file) return std::unexpected(file.error());
    const auto bytes = (*file)->size();
    if (!bytes) return std::unexpected(bytes.error());
    return TakenSnapshot{*zxid, *bytes, std::move(*file)};
}

RestoredSnapshot restore_snapshot(const Config& config, DataAccess& access, std::string snapshot) {
    const auto state = state_of_snapshot(config, std::move(snapshot));
    if (!state) return {std::unexpected(state.error())};
    const auto zxid = (*state)->zxid();
    const auto own = access.hard_state();
    if (!own) return {std::unexpected(own.error())};
    const auto joined = has_joined_restored(config, *own, **state);
    if (!joined) return {std::unexpected(joined.error())};
    if (*joined) return spdlog::info("this member has the snapshot already, from its leader"), RestoredSnapshot{zxid};

    auto wishes = backup::wishes_now();
    wishes.epoch_replaced = own->current_epoch;
    wishes.replaced_differs = config.ensemble.has_value();
    const auto history = backup::NewHistory::begin(**state, wishes);
    if (!history) return {std::unexpected(history.error())};
    return replace_when_closed(config, access, *history, zxid);
}

std::optional<milliseconds> time_since_restore(const Config& config) {
    std::error_code error;
    const auto written = std::filesystem::last_write_time(restore_note(config), error);
    if (error) return std::nullopt;
    return std::chrono::abs(std::chrono::duration_cast<milliseconds>(std::chrono::file_clock::now() - written));
}

}  // namespace zabd::server
