// Connects the core with its disk: executes its outputs for the log, the checkpoint and the hard state, and passes
// their results to it.
//
// Order     StorageSequencer decides when an output is executed, and what the core learns of it.
// Threads   All calls come on the core thread. Results of the storage's threads are passed to the core there.
// Errors    open() returns them. If the disk fails later, the process stops. If it is full, the work waits; that is
//           logged and reported to the core. After watch() has raised an alarm, the core gets no more progress reports
//           of the transaction log.
#pragma once

#include "config/config.hpp"
#include "net/timer.hpp"
#include "server/convert/large_nodes.hpp"
#include "server/data/log_holds.hpp"
#include "server/data/progress_signal.hpp"
#include "server/data/state_loader.hpp"
#include "server/feed/core_feed.hpp"
#include "server/feed/server_stats.hpp"
#include "server/policy/storage_sequencer.hpp"
#include "storage/format_file.hpp"
#include "storage/log/commit_delay.hpp"
#include "storage/storage.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace zabd::server {

/// ErrorKind::kIo if a directory does not exist and datadir.autocreate forbids to create it.
Result<void> check_directories(const config::Config& config);

/// The server's storage::Report.
void log_storage_change(const std::string& line);

/// Callbacks of StorageShell::open(), for the owner that creates the core.
struct RecoveryCallbacks {
    /// Receives the state of the checkpoint, or that at HotStart::committed.
    std::function<void(core::Recovered)> on_state;
    /// Receives each record of the log after that state, in order. The core's PutCheckpoint outputs may be passed
    /// to execute() at once.
    std::function<void(core::LogRecovered)> on_record;
};

class StorageShell {
public:
    /// All arguments must outlive the object.
    StorageShell(boost::asio::io_context& io, const config::Config& config, CoreFeed& feed);

    /// Opens and locks the data directory, and reads the checkpoint and the log. With a preload, an error may only mean
    /// that the preload is stale.
    Result<void> open(const RecoveryCallbacks& callbacks, const storage::CheckpointTriggers& triggers,
                      HotStart hot = {});
    /// Starts the threads of the storage. From now on the core gets inputs from here.
    void start();

    void execute(core::AppendToLog& output);
    void execute(core::PutCheckpoint& output);
    void execute(core::TruncateLog& output);
    void execute(core::ReadLog& output);
    void execute(core::SaveHardState& output);
    void execute(core::PutInstall& output);
    void execute(core::FinishInstall& output);
    void execute(core::DropInstall&) { storage_.installer->drop(); }
    [[nodiscard]] std::uint64_t install_queue_bytes() const { return storage_.installer->queued_bytes(); }
    [[nodiscard]] Zxid zxid_durable() const { return sequencer_.zxid_durable(); }
    /// How many appended records need a flush().
    [[nodiscard]] std::size_t unflushed() const { return unflushed_.records; }
    /// True: they should wait for more (storage::CommitDelay). Another batch is then finished when the time is over.
    [[nodiscard]] bool delay_flush();
    /// Hands them to the log as one group commit.
    void flush();
    /// See core::Inspector::wants_log_segment().
    void request_log_segment();

    /// Receives a view of the newest checkpoint, on the core thread. nullptr: none can be opened now.
    using OnSnapshot = std::function<void(std::unique_ptr<storage::SnapshotSource>)>;
    void open_snapshot(OnSnapshot ready);
    /// As Log::read(). While the log is replaced, `done` is dropped.
    void read_log(Zxid after, std::size_t bytes_max, std::function<void(storage::Log::Records)> done) {
        if (sequencer_.log_open()) storage_.log->read(after, bytes_max, std::move(done));
    }
    [[nodiscard]] storage::Log::Stats log_stats() const { return storage_.log->stats(); }
    [[nodiscard]] Zxid log_begin() const { return sequencer_.log_begin(); }
    /// Thread-safe. Holds do not count while the disk is full or the log is larger than the configuration allows.
    [[nodiscard]] LogHolds& log_holds() { return log_holds_; }
    /// Requests a checkpoint now. The request also covers images up to this zxid that the core still holds back for the
    /// log.
    void hurry_checkpoint(Zxid up_to) {
        zxid_hurried_ = up_to;
        storage_.checkpoint->request_flush();
    }
    /// Do not keep the reference: installing a snapshot replaces the checkpoint.
    [[nodiscard]] storage::Checkpoint& checkpoint() const { return *storage_.checkpoint; }
    void set_spare_memory(std::uint64_t bytes) { storage_.checkpoint->set_spare_memory(bytes); }
    /// See core::Backpressure.
    [[nodiscard]] int pressure_percent() const { return pressure_percent_; }
    [[nodiscard]] Zxid zxid_checkpointed() const { return sequencer_.progress().checkpoint().zxid_durable; }
    /// No checkpoint was written yet: the state is the log, applied to an empty tree.
    [[nodiscard]] bool log_has_all() const {
        return !storage_.checkpoint_found.present && zxid_checkpointed() == Zxid{} && log_begin() == Zxid{};
    }
    [[nodiscard]] bool disk_is_full() const { return sequencer_.disk_full(); }
    /// It may not be durable yet.
    [[nodiscard]] const HardState& hard_state() const { return hard_state_; }
    [[nodiscard]] storage::Metadata metadata() const { return {storage_.directory->identity(), hard_state_}; }
    [[nodiscard]] storage::FileWatch& watch() const { return *storage_.watch; }

    /// Call it about every tick. Logs warnings about the disk, and removes log segments that are no longer needed.
    void on_tick();
    /// Fills in the metrics of the transaction log and of the checkpoint.
    void add_stats(ServerStats& stats) const;
    /// The corruption that was found while writing the checkpoint. Empty: none.
    [[nodiscard]] std::string checkpoint_corruption() const { return storage_.checkpoint->stats().corruption; }
    /// Bytes that the start cut from the end of the log: written, but never acknowledged.
    [[nodiscard]] std::uint64_t torn_bytes() const { return storage_.log_found.torn_bytes; }

    /// Makes all appended records durable and reports that to the core. Records that are appended later are ignored.
    void stop_log();
    /// Writes the last batch of the checkpoint, unless that is held.
    void stop_checkpoint();
    /// After both: closes all files and unlocks the directory. No other call may follow.
    void close() { const auto closed = std::move(storage_); }

private:
    void start_log_and_checkpoint();
    void on_installed(storage::Installed installed);
    void on_log_progress(const storage::LogProgress& progress);
    void on_checkpoint_progress(const storage::CheckpointProgress& progress);
    void report_progress();
    void note_wait(StorageSequencer::Part part, std::string_view purpose, const std::optional<Error>& lack);
    void log_space_change(StorageSequencer::SpaceChange change) const;
    void warn_of_fast_syncs() const;
    void warn_of_slow_syncs(const storage::Log::Stats& before, const storage::Log::Stats& now);
    void discard_log();
    void measure_pressure();
    void warn_of_pressure();
    void warn_of_checkpoint();
    void warn_of_checkpoint_corruption();

    boost::asio::io_context& io_;
    const config::Config& config_;
    CoreFeed& feed_;
    ProgressSignal<storage::LogProgress> log_signal_;
    ProgressSignal<storage::CheckpointProgress> checkpoint_signal_;
    StorageSequencer sequencer_;
    storage::CommitDelay::Batch unflushed_;
    storage::CommitDelay commit_delay_;
    net::Timer commit_timer_;
    std::chrono::steady_clock::time_point pressure_warning_due_;
    int pressure_percent_ = 0;
    Zxid zxid_put_;  // of the last images
    Zxid zxid_hurried_;
    LogHolds log_holds_;
    storage::StoredHardState hard_state_;
    std::uint64_t slow_syncs_ = 0;    // ticks in which a slow fsync ended
    std::int64_t checkpoint_at_ = 0;  // wall ms: when its last batch was written; 0: there is no checkpoint

    storage::Log::Stats log_stats_last_;              // at the last tick
    storage::CheckpointStats checkpoint_stats_last_;  // after the last batch
    bool corruption_logged_ = false;
    bool lacks_stable_logged_ = false;
    storage::RewriteStats rewrites_logged_;
    LargeNodes large_nodes_{config_.net.frame_bytes_max};  // of the checkpoint or snapshot that is being loaded
    storage::Checkpoint* loading_ = nullptr;               // the checkpoint, while open() replays the log
    storage::Storage storage_;                             // below the members that its threads use
};

}  // namespace zabd::server
