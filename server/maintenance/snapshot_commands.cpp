#include "server/maintenance/snapshot_commands.hpp"

#include "base/text.hpp"
#include "server/data/storage_shell.hpp"
#include "server/system/allocator.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"
#include "storage/backup/later_revocations.hpp"
#include "storage/backup/new_history.hpp"
#include "storage/backup/zookeeper_snapshot.hpp"
#include "wire/ensemble_key.hpp"

#include <future>
#include <numeric>

namespace zabd::server {
namespace {

constexpr std::chrono::seconds kAnswerMax{5};

/// A file that is removed at the end of the scope.
struct TemporarySnapshot {
    explicit TemporarySnapshot(const config::Config& config) : path(config.data_dir / "snapshot.unfinished") {}
    ~TemporarySnapshot() { (void)storage::real_file_system().remove(path); }
    TemporarySnapshot(const TemporarySnapshot&) = delete;
    TemporarySnapshot& operator=(const TemporarySnapshot&) = delete;

    std::filesystem::path path;
};

Result<std::unique_ptr<core::ImportedState>> state_of_snapshot(const SnapshotUpload& upload, std::uint64_t bytes_max) {
    auto state = backup::load_zookeeper_snapshot(upload.path(), bytes_max);
    release_free_memory();
    if (state || state.error().code != ErrorKind::kCorrupt) return state;
    return failure(ErrorKind::kBadConfig,
                   "the body is not a complete, uncompressed snapshot of ZooKeeper: " + state.error().where);
}

std::filesystem::path restore_note(const config::Config& config) {
    return config.layout().file(storage::SideFile::kRestoreNote);
}

/// Notes that this member has had its restore command for the ensemble. False: it had it before.
Result<bool> note_restore(const config::Config& config, std::uint64_t ensemble) {
    auto& files = storage::real_file_system();
    const auto path = restore_note(config);
    const bool noted = ZABD_TRY(files.exists(path));
    const auto former = ZABD_TRY(noted ? storage::read_file(files, path) : "");
    if (former == hex(ensemble)) return false;
    ZABD_TRY(storage::replace_file(files, path, hex(ensemble)));
    return true;
}

/// An empty member joins those that were restored before it. Its own command must then not begin yet another history.
Result<bool> has_joined_restored(const config::Config& config, const HardState& own, const core::ImportedState& state) {
    const auto epoch = own.lineage.restored() ? own.lineage.first.epoch()
                                              : own.current_epoch - own.current_epoch % backup::kEpochStep;  // by 0.2.0
    const auto ensemble = backup::ensemble_of(state, epoch);
    if (!config.ensemble || wire::ensemble_number(own.secret) != ensemble) return false;
    return note_restore(config, ensemble);
}

Result<void> replace_data(const config::Config& config, const backup::NewHistory& history) {
    const auto directory = ZABD_TRY(storage::NewDirectory::replace(config.layout(), log_storage_change));
    directory->keep_members();
    const auto ensemble = history.marks().ensemble;
    const bool joined_meanwhile = directory->ensemble() == ensemble;
    ZABD_TRY(joined_meanwhile ? Result<void>() : history.write(*directory));
    log_warning("restored a snapshot, and {}", history.text());
    log_warning("{}", trimmed(backup::NewHistory::revocation_advice("that this member had missed"), "\n"));
    if (const auto warning = history.warning(); !warning.empty()) log_warning("{}", warning);
    if (const auto& aside = directory->quarantine(); !aside.empty())
        log_info("the former data are in {}", aside.string());
    (void)ZABD_TRY(note_restore(config, ensemble.value_or(0)));
    return {};
}

/// Runs a job while the server has its data closed.
using WhenClosed = std::function<Result<void>(const std::function<Result<void>()>& job)>;

/// Waits until the thread that runs the server has closed the data and done the job. See RestoredSnapshot for `pause`.
Result<void> close_and_do(DataAccess& access, const std::function<Result<void>()>& job, std::promise<void>& pause) {
    auto done = std::make_shared<std::promise<Result<void>>>();
    auto outcome = done->get_future();
    const auto begun = access.reopen([&job, done, answered = pause.get_future().share()] {
        done->set_value(job());
        answered.wait_for(kAnswerMax);
    });
    done.reset();
    auto result = begun ? outcome.get() : begun;
    if (!result) log_error("cannot restore a snapshot: {}", result.error().where);
    return result;
}

Result<void> restore_state(const config::Config& config, const HardState& own, core::ImportedState& state,
                           const WhenClosed& when_closed) {
    const auto joined = ZABD_TRY(has_joined_restored(config, own, state));
    if (joined) {
        log_info("this member has the snapshot already, from its leader");
        return {};
    }

    auto wishes = backup::default_history_options();
    wishes.epoch_replaced = own.current_epoch;
    wishes.replaced_differs = config.ensemble.has_value();
    const auto history = ZABD_TRY(backup::NewHistory::begin(state, wishes));
    return when_closed([&] { return replace_data(config, history); });
}

}  // namespace

Result<TakenSnapshot> take_snapshot(const config::Config& config, DataAccess& access) {
    ZABD_TRY(access.await_checkpoint());
    const TemporarySnapshot temporary(config);
    const auto zxid =
        ZABD_TRY(backup::write_zookeeper_snapshot(*access.source(config.backup.mebibytes_per_second), temporary.path));
    auto file = ZABD_TRY(storage::real_file_system().open_to_read(temporary.path));
    const auto bytes = ZABD_TRY(file->size());
    return TakenSnapshot{zxid, bytes, std::move(file)};
}

Result<void> SnapshotUpload::append(std::string_view bytes) {
    if (!file_) file_ = ZABD_TRY(storage::real_file_system().create(path_, true));
    return file_->write_at(std::exchange(size_, size_ + bytes.size()), bytes);
}

void SnapshotUpload::discard() {
    if (std::exchange(file_, nullptr)) (void)storage::real_file_system().remove(path_);
}

RestoredSnapshot restore_snapshot(const config::Config& config, DataAccess& access, SnapshotUpload& upload) {
    const auto budget = memory_budget(config, memory_limit());
    const auto used =
        access.ask([](QueryContext& context, StorageShell&) { return context.core().inspect().status().state_bytes; });
    if (!used) return {std::unexpected(used.error())};
    auto state = state_of_snapshot(upload, budget.state - std::min(*used, budget.state));
    if (!state) return {std::unexpected(state.error())};
    const auto own = access.hard_state();
    if (!own) return {std::unexpected(own.error())};
    const auto credentials = access.ask([](QueryContext& context, StorageShell&) {
        const auto known = context.core().inspect().credentials();
        return known ? known->table : znode::CredentialTable();
    });
    if (!credentials) return {std::unexpected(credentials.error())};

    Zxid zxid;
    const auto restore = [&](const WhenClosed& when_closed) {
        upload.discard();
        zxid = (*state)->zxid();
        backup::LaterRevocations revocations(**state);
        revocations.add(*credentials);
        revocations.apply_to(**state);
        auto restored = restore_state(config, *own, **state, when_closed);
        state->reset();  // the server is about to load it again
        release_free_memory();
        return restored;
    };
    const auto load_and_restore = [&]() -> Result<void> {
        // A tree somewhat above its share still serves reads and deletes.
        state = state_of_snapshot(upload, std::midpoint(budget.state, budget.limit.bytes));
        if (!state) return std::unexpected(state.error());
        if (!*state) return failure(ErrorKind::kBadConfig, "the snapshot does not fit into this server's memory limit");
        return restore([](const auto& job) { return job(); });
    };
    const auto pause = std::make_shared<std::promise<void>>();
    const WhenClosed when_closed = [&](const auto& job) { return close_and_do(access, job, *pause); };
    const auto done = *state ? restore(when_closed) : when_closed(load_and_restore);
    if (!done) return {std::unexpected(done.error()), pause};
    return {zxid, pause};
}

std::optional<Millis> time_since_restore(const config::Config& config) {
    std::error_code error;
    const auto written = std::filesystem::last_write_time(restore_note(config), error);
    if (error) return std::nullopt;
    return std::chrono::abs(std::chrono::duration_cast<Millis>(std::chrono::file_clock::now() - written));
}

}  // namespace zabd::server
