// Reads a data directory at a start: the state of the checkpoint, then the records of the log after it.
//
// Rules     Opens the directory (and locks it), then the checkpoint, then the log. Everything is checked before the log
//           is repaired. After an error the caller discards everything that the visitor got.
// Invariant On success, the log's begin <= the checkpoint's zxid <= the log's end. Only later records are replayed.
// Threads   the caller's. No thread runs yet: start() the log, the checkpoint and the watch that are returned.
// Errors    those of DataDir, Checkpoint and Log. A log that ends before the checkpoint is ErrorKind::kCorrupt:
//           acknowledged transactions are lost. After ErrorKind::kNoSpace the directory is as after a crash, and may
//           be opened again. Corruption is left as it is: see repair.hpp.
#pragma once

#include "base/result.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/data_dir.hpp"
#include "storage/disk/file_watch.hpp"
#include "storage/hard_state_writer.hpp"
#include "storage/log/log.hpp"
#include "storage/snapshot_installer.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <vector>

namespace zabd::storage {

struct Preload;

struct StorageOptions {
    std::filesystem::path data_root;
    std::filesystem::path log_root;  // empty: data_root
    LogOptions log{};                // without directory, identity and files, which come from the data directory
    CheckpointTriggers checkpoint{};
    bool member = false;  // of an ensemble
};

/// An operator creates this file in the data directory, or in the log directory, to declare that an empty server
/// belongs to a new ensemble, as with ZooKeeper. The next start removes it.
inline constexpr const char* kInitializeFile = "initialize";

/// What is known when the state of the checkpoint is complete.
struct RecoveredState {
    StoredHardState hard_state;
    CheckpointSummary checkpoint;
    Zxid log_begin;                // later records can be read from the log
    std::vector<Zxid> epoch_ends;  // the last zxid of each finished epoch, after log_begin and up to the checkpoint
};

struct RecoveryVisitor {
    CheckpointVisitor state;
    /// The state of the checkpoint is complete, and records follow. Their changes may be put into the checkpoint at
    /// once.
    std::function<Result<void>(const RecoveredState&, Checkpoint&)> on_state;
    std::function<void(LogRecord)> on_record;  // records after the checkpoint, in order
    /// The visitor has got this already (preload.hpp), so `state` gets nothing and `on_record` only the rest. If the
    /// data do not begin with it, that is an error, and they can be opened again without it.
    const Preload* preloaded = nullptr;
};

struct Storage {
    std::unique_ptr<DataDir> directory;  // must outlive the others, because it holds the lock
    std::unique_ptr<FileWatch> watch;    // of all their files
    std::unique_ptr<HardStateWriter> hard_state;
    std::unique_ptr<Checkpoint> checkpoint;
    std::unique_ptr<Log> log;
    std::unique_ptr<SnapshotInstaller> installer;
    StoredHardState hard_state_found;
    CheckpointSummary checkpoint_found;
    LogScan log_found;
    bool initialized = false;  // kInitializeFile was there, and this member is empty
};

Result<Storage> open_storage(const StorageOptions& options, const RecoveryVisitor& visitor);

}  // namespace zabd::storage
