#include "server/data/storage_shell.hpp"

#include "base/text.hpp"
#include "config/stored_members.hpp"
#include "server/data/disk_full_retry.hpp"
#include "server/system/corruption_advice.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"
#include "storage/log/sync_probe.hpp"

#include <boost/asio/post.hpp>

#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

namespace zabd::server {

namespace asio = boost::asio;

namespace {

/// When the file was last written, in wall ms. 0: unknown.
std::int64_t written_at(const std::filesystem::path& file) {
    std::error_code error;
    const auto time = std::filesystem::last_write_time(file, error);
    if (error) return 0;
    const auto wall = std::chrono::file_clock::to_sys(time).time_since_epoch();
    return std::chrono::duration_cast<Millis>(wall).count();
}

/// Logs what is new in `now`, and notes it in `logged`.
void log_rewrites(storage::RewriteStats& logged, const storage::RewriteStats& now) {
    if (now.count != logged.count)
        log_info("rewrote the checkpoint to free disk space bytes_before={} bytes_after={} took_ms={}",
                 now.bytes_before, now.bytes_after, now.took.count());
    if (!now.last_error.empty() && (logged.last_error.empty() || now.count != logged.count))
        log_warning("cannot rewrite the checkpoint to free disk space: {}", now.last_error);
    logged = now;
}

}  // namespace

Result<void> check_directories(const config::Config& config) {
    if (config.create_directories) return {};
    for (const auto& directory : {config.data_dir, config.log_dir}) {
        const auto kind = ZABD_TRY(storage::real_file_system().kind_of(directory));
        if (kind == storage::EntryKind::kDirectory) continue;
        return failure(ErrorKind::kIo,
                       directory.string() + ": is not a directory. Create it, or remove datadir.autocreate=false");
    }
    return {};
}

void log_storage_change(const std::string& line) { log_info("{}", line); }

StorageShell::StorageShell(asio::io_context& io, const config::Config& config, CoreFeed& feed)
    : io_(io),
      config_(config),
      feed_(feed),
      log_signal_(io, [this](const auto& progress) { on_log_progress(progress); }),
      checkpoint_signal_(io, [this](const auto& progress) { on_checkpoint_progress(progress); }),
      sequencer_([this](const core::Input& input) { feed_.submit(input); }),
      commit_timer_(io) {}

// --- start -----------------------------------------------------------------------------------------------------------

Result<void> StorageShell::open(const RecoveryCallbacks& callbacks, const storage::CheckpointTriggers& triggers,
                                HotStart hot) {
    ZABD_TRY(check_directories(config_));
    const auto* preloaded = hot.preloaded ? &hot.preloaded->files : nullptr;
    auto loader =
        preloaded ? std::move(hot.preloaded->loader) : std::make_unique<StateLoader>(config_.net.frame_bytes_max);
    if (loader->zxid() > hot.committed)
        return failure(ErrorKind::kIo, "zxid=" + hex(loader->zxid()) + " is not known to be committed");
    storage::RecoveredState found;
    const auto on_state = [&](const storage::RecoveredState& state, storage::Checkpoint& into) -> Result<void> {
        ZABD_TRY(config::check_stored_members(config_, state.hard_state.members));
        found = state;
        loading_ = &into;
        return preloaded ? Result<void>() : loader->end_checkpoint(found.checkpoint, found.hard_state);
    };
    const auto pass_state = [&] {
        large_nodes_ = loader->large_nodes();
        auto recovered = std::exchange(loader, nullptr)->finish(found, *loading_);
        recovered.hard_state.members = config::members_at_start(config_, found.hard_state, recovered.state.tree);
        callbacks.on_state(std::move(recovered));
    };
    const auto on_record = [&](LogRecord record) {
        if (record.zxid <= hot.committed) return loader->apply(std::move(record));
        if (loader) pass_state();
        callbacks.on_record({record.zxid, std::move(record.txn)});
    };
    auto log_options = config_.log;
    if (!config_.ensemble) log_options.retain_bytes = 0;
    auto opened = ZABD_TRY(storage::open_storage(
        {.data_root = config_.data_dir,
         .log_root = config_.log_dir,
         .log = log_options,
         .checkpoint = triggers,
         .report = log_storage_change},
        {.state = loader->visitor(), .on_state = on_state, .on_record = on_record, .preloaded = preloaded}));
    if (loader) pass_state();
    storage_ = std::move(opened);
    loading_ = storage_.checkpoint.get();
    if (storage_.initialized) log_info("found the file initialize: this empty server belongs to a new ensemble");
    return {};
}

void StorageShell::start() {
    hard_state_ = storage_.hard_state_found;
    sequencer_.start({.log_begin = storage_.log_found.zxid_begin,
                      .logged = storage_.log_found.zxid_last,
                      .checkpointed = storage_.checkpoint_found.zxid});
    const auto directory = storage_.directory->layout().checkpoint(storage_.hard_state_found.generation);
    checkpoint_at_ = written_at(directory / "data.mdb");
    start_log_and_checkpoint();
    watch().start();
    warn_of_fast_syncs();
}

void StorageShell::start_log_and_checkpoint() {
    if (const auto warning = large_nodes_.warning()) log_warning("{}", *warning);
    storage_.checkpoint->note_log({sequencer_.log_begin(), storage_.log->stats().grown_bytes});
    storage_.checkpoint->start(checkpoint_signal_.begin_source());
    const auto report = log_signal_.begin_source();
    report(storage_.log->progress());  // the first write needs allocated space too
    storage_.log->start(report);
}

// --- outputs ---------------------------------------------------------------------------------------------------------

void StorageShell::execute(core::AppendToLog& output) {
    if (!sequencer_.admit(output)) return;
    ++unflushed_.records;
    unflushed_.bytes += output.txn.size();
    storage_.log->append(output.zxid, std::move(output.txn));
}

void StorageShell::execute(core::PutCheckpoint& output) {
    if (!sequencer_.admit(output)) return;
    auto& checkpoint = storage_.checkpoint ? *storage_.checkpoint : *loading_;
    const bool hurried = std::exchange(zxid_put_, output.images.zxid) < zxid_hurried_;
    if (!checkpoint.put(std::move(output.images))) sequencer_.set_checkpoint_behind();
    if (hurried) checkpoint.request_flush();
    if (storage_.checkpoint) measure_pressure();
}

/// On a full disk, slowing down would not help.
void StorageShell::measure_pressure() {
    pressure_percent_ =
        sequencer_.progress().checkpoint().out_of_space ? 0 : storage_.checkpoint->stats().pressure_percent;
}

void StorageShell::execute(core::TruncateLog& output) {
    if (!sequencer_.admit(output)) return;
    storage_.log->truncate(output.up_to);
}

void StorageShell::execute(core::ReadLog& output) {
    auto done = [this, tag = output.tag](storage::Log::Records records) {
        asio::post(io_, [this, tag, records = std::move(records)]() mutable {
            if (watch().alarmed()) return;
            feed_.submit(core::LogRead{tag, std::move(records)});
            feed_.finish_batch();
        });
    };
    if (!sequencer_.log_open()) return done({});
    storage_.log->read(output.after, output.bytes_max, std::move(done));
}

void StorageShell::execute(core::SaveHardState& output) {
    if (!sequencer_.admit(output)) return;
    static_cast<HardState&>(hard_state_) = output.state;
    storage_.hard_state->update(
        [state = output.state](storage::StoredHardState& stored) { static_cast<HardState&>(stored) = state; },
        [this] {
            asio::post(io_, [this] {
                feed_.submit(core::HardStateSaved{});
                feed_.finish_batch();
            });
        });
}

bool StorageShell::delay_flush() {
    if (unflushed_.records == 0 || !config_.log.pacing) return false;
    const auto left = commit_delay_.wait(std::chrono::steady_clock::now().time_since_epoch(), unflushed_);
    if (left.count() == 0) return false;
    // The timer of an earlier batch keeps running, because setting it takes a system call.
    if (!commit_timer_.running()) commit_timer_.start(left, [this] { feed_.finish_batch(); });
    return true;
}

void StorageShell::flush() {
    unflushed_ = {};
    if (sequencer_.log_stopped()) return;  // it has flushed itself
    storage_.log->flush();
}

void StorageShell::request_log_segment() {
    if (sequencer_.admit_segment_request()) storage_.log->request_next_segment();
}

void StorageShell::open_snapshot(OnSnapshot ready) {
    if (sequencer_.installing()) return asio::post(io_, [ready = std::move(ready)] { ready(nullptr); });
    storage_.checkpoint->open_snapshot([this, ready = std::move(ready)](auto source) {
        asio::post(io_, [ready, source = std::move(source)]() mutable { ready(std::move(source)); });
    });
}

// --- installing ------------------------------------------------------------------------------------------------------

void StorageShell::execute(core::PutInstall& output) {
    if (output.begins) large_nodes_ = LargeNodes(config_.net.frame_bytes_max);
    large_nodes_.add(output.images);
    storage_.installer->put(std::move(output.images), output.begins);
}

void StorageShell::execute(core::FinishInstall& output) {
    sequencer_.begin_install();
    log_signal_.begin_source();  // ignore reports of the old log and checkpoint from now on
    checkpoint_signal_.begin_source();
    storage_.installer->finish(output.zxid, [this](storage::Installed done) {
        asio::post(io_, [this, done = std::move(done)]() mutable { on_installed(std::move(done)); });
    });
}

void StorageShell::on_installed(storage::Installed installed) {
    const auto zxid = installed.zxid;
    std::swap(storage_.log, installed.log);
    std::swap(storage_.checkpoint, installed.checkpoint);
    storage_.installer->retire(std::move(installed.log), std::move(installed.checkpoint));
    auto deferred = sequencer_.end_install(zxid);
    ++hard_state_.generation;
    checkpoint_at_ = static_cast<std::int64_t>(wall_now());
    rewrites_logged_ = {};
    start_log_and_checkpoint();
    for (auto& output : deferred) std::visit([this](auto& one) { execute(one); }, output);
    flush();
    feed_.submit(core::SnapshotInstalled{zxid});
    feed_.finish_batch();
}

// --- progress --------------------------------------------------------------------------------------------------------

void StorageShell::on_log_progress(const storage::LogProgress& progress) {
    sequencer_.update(progress);
    report_progress();
}

void StorageShell::on_checkpoint_progress(const storage::CheckpointProgress& progress) {
    const bool advanced = sequencer_.update(progress);
    measure_pressure();
    if (advanced) {
        checkpoint_at_ = static_cast<std::int64_t>(wall_now());
        discard_log();
        warn_of_checkpoint();
    }
    report_progress();
}

void StorageShell::discard_log() {
    const auto stable = storage_.checkpoint->stats().stable;
    const auto& log = log_stats_last_;
    const auto limits = config_.log_retain_is_set ? ReachLimits{.bytes = config_.log.retain_bytes} : ReachLimits{};
    const auto now = instant_of(std::chrono::steady_clock::now());
    if (const auto reach = sequencer_.advance_reach(limits, now, log.size_bytes, stable.log_disk_spare_bytes))
        storage_.log->set_reach(*reach);
    const auto zxid = sequencer_.advance_discard({.learners = feed_.log_needed(),
                                                  .backups = log_holds_.ascending(),
                                                  .log_bytes = log.size_bytes - log.reach_bytes,
                                                  .log_mebibytes_max = config_.backup.log_mebibytes_max,
                                                  .file_copies = stable.log_needed,
                                                  .file_copies_bytes = stable.log_bytes});
    if (zxid) storage_.log->discard_through(*zxid);
}

void StorageShell::report_progress() {
    if (watch().alarmed()) return;
    log_space_change(sequencer_.report_progress());
    feed_.finish_batch();
}

void StorageShell::note_wait(StorageSequencer::Part part, std::string_view purpose, const std::optional<Error>& lack) {
    if (sequencer_.set_waits_for_space(part, lack.has_value()))
        log_error("{}", full_disk_line(config_, purpose, *lack));
}

// --- warnings and metrics --------------------------------------------------------------------------------------------

void StorageShell::log_space_change(StorageSequencer::SpaceChange change) const {
    if (change == StorageSequencer::SpaceChange::kNone) return;
    if (change == StorageSequencer::SpaceChange::kFreed) return log_info("disk has space again");
    const auto space = sequencer_.progress().log().free_bytes;
    if (space != storage::kUnlimitedSpace) {
        return log_error(
            "disk full directory={} room_bytes={}: free at least one log segment, {} bytes. Writes are refused when "
            "the log's space is used up",
            config_.log_dir.string(), space, config_.log.segment_bytes);
    }
    log_error("disk full directory={}: free some space. Writes are refused when too much waits for the checkpoint",
              config_.data_dir.string());
}

void StorageShell::on_tick() {
    if (watch().alarmed()) return;
    const auto now = storage_.log->stats();
    const auto before = std::exchange(log_stats_last_, now);
    if (now.syncs != 0) commit_delay_.set_fsync_time(std::chrono::microseconds(now.sync_us_sum / now.syncs));
    note_wait(StorageSequencer::Part::kHardState, "save its epochs and members",
              storage_.hard_state->disk_full_error());
    note_wait(StorageSequencer::Part::kInstall, "install its leader's snapshot", storage_.installer->disk_full_error());
    const auto checkpoint = storage_.checkpoint->stats();
    sequencer_.note_checkpoint_step(checkpoint.step);
    log_space_change(sequencer_.on_tick());
    discard_log();
    measure_pressure();
    warn_of_pressure();
    warn_of_slow_syncs(before, now);
    warn_of_checkpoint_corruption();
    log_rewrites(rewrites_logged_, checkpoint.rewrites);
    if (sequencer_.log_open()) storage_.checkpoint->note_log({sequencer_.log_begin(), now.grown_bytes});
    if (const bool lacks = !checkpoint.stable.problem.empty(); !std::exchange(lacks_stable_logged_, lacks) && lacks)
        log_warning("a file copy of this running server may not be restorable: {}", checkpoint.stable.problem);
    if (now.reads_failed != before.reads_failed) log_error("cannot read the log: {}", now.read_error);
}

void StorageShell::warn_of_fast_syncs() const {
    const auto directory = storage_.directory->layout().log(storage_.hard_state_found.generation);
    const auto took = storage::probe_sync(storage::real_file_system(), directory);
    if (!took) return log_warning("cannot measure how long an fsync of the log's disk takes: {}", took.error().where);
    if (*took >= storage::kSyncPlausibleMin) return;
    log_warning(
        "an fsync took {} us: too fast for a disk that survives a power cut. Acknowledged writes may be lost in one. "
        "Check the disk of directory={}",
        took->count(), directory.string());
}

void StorageShell::warn_of_slow_syncs(const storage::Log::Stats& before, const storage::Log::Stats& now) {
    const Millis running{now.sync_us_now / 1000};
    if (running >= config_.slow_sync && Millis{before.sync_us_now / 1000} < config_.slow_sync)
        log_warning("slow disk: a sync of the log has not returned running_ms={}", running.count());
    if (now.syncs <= before.syncs) return;
    const auto average_us = (now.sync_us_sum - before.sync_us_sum) / (now.syncs - before.syncs);
    const auto slowest_us = now.sync_us_max > before.sync_us_max ? now.sync_us_max : average_us;
    const Millis took{slowest_us / 1000};
    if (took < config_.slow_sync) return;
    ++slow_syncs_;
    log_warning("slow disk: a sync of the log took_ms={} average_ms={} syncs={} since the last check", took.count(),
                average_us / 1000, now.syncs - before.syncs);
}

void StorageShell::warn_of_pressure() {
    constexpr int kNoticeablePercent = 30;
    const auto now = std::chrono::steady_clock::now();
    if (pressure_percent_ < kNoticeablePercent || now < pressure_warning_due_) return;
    pressure_warning_due_ = now + std::chrono::minutes(1);
    log_warning(
        "writes are throttled because the checkpoint is behind pending_mib={} pressure_percent={}: give the server "
        "more memory, or a faster disk for directory={}",
        storage_.checkpoint->stats().pending_bytes >> 20, pressure_percent_, config_.data_dir.string());
}

void StorageShell::warn_of_checkpoint() {
    constexpr std::uint64_t kReaderLagMax = 10;
    const auto now = storage_.checkpoint->stats();
    if (now.low_on_space && !checkpoint_stats_last_.low_on_space)
        log_warning("the checkpoint's disk is nearly full: free some space. The checkpoint has size_bytes={}",
                    now.size_bytes);
    if (now.reader_lag >= kReaderLagMax && checkpoint_stats_last_.reader_lag < kReaderLagMax)
        log_warning(
            "a reader keeps the checkpoint's file growing: end it if it is a backup that hangs. batches_behind={}",
            now.reader_lag);
    checkpoint_stats_last_ = now;
}

void StorageShell::warn_of_checkpoint_corruption() {
    const bool corrupt = !checkpoint_corruption().empty();  // the leader's snapshot may end that
    if (std::exchange(corruption_logged_, corrupt) || !corrupt) return;
    log_error("{}. The checkpoint is not written any more, so the log grows. {}", checkpoint_corruption(),
              advice_while_running(config_));
}

void StorageShell::add_stats(ServerStats& stats) const {
    stats.checkpoint = storage_.checkpoint->stats();
    stats.checks.corrupt = stats.checks.corrupt || !stats.checkpoint.corruption.empty();
    stats.log = storage_.log->stats();
    stats.slow_syncs = slow_syncs_;
    stats.zxid_durable = sequencer_.progress().log().zxid_durable;
    stats.zxid_checkpointed = sequencer_.progress().checkpoint().zxid_durable;
    stats.checkpoint_at = checkpoint_at_;
    stats.disk_full = sequencer_.disk_full();
}

// --- end -------------------------------------------------------------------------------------------------------------

void StorageShell::stop_log() {
    storage_.log->stop();
    sequencer_.stop_log();
    log_signal_.deliver();
}

void StorageShell::stop_checkpoint() { storage_.checkpoint->stop(); }

}  // namespace zabd::server
