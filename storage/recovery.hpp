// Reads a data directory at a start: the state of the checkpoint, then the records of the log after it.
//
// Contract  Opens the directory (and locks it), then the checkpoint, then the log. Everything is checked before the log
//           is repaired. After an error the caller discards everything that the visitor got.
// Threads   the caller's. No thread runs yet: start() the log and the checkpoint that are returned.
// Errors    those of DataDir, Checkpoint and Log. A log that ends before the checkpoint is ErrorKind::kDamaged:
//           acknowledged transactions are lost. After ErrorKind::kNoSpace the directory is as after a crash, and may
//           be opened again.
#pragma once

#include "base/result.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/data_dir.hpp"
#include "storage/hard_state_writer.hpp"
#include "storage/installer.hpp"
#include "storage/log/log.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::storage {

struct StorageOptions {
    std::filesystem::path data_root;
    std::filesystem::path log_root;  // empty: data_root
    std::size_t segment_bytes = LogOptions{}.segment_bytes;
    std::uint64_t retain_bytes = LogOptions{}.retain_bytes;
    bool pacing = LogOptions{}.pacing;
    CheckpointTriggers checkpoint{};
    /// For members of an ensemble: damage of the log or checkpoint does not prevent the start. Both are moved to
    /// quarantine, and the member starts with empty ones and without a history, so that its leader sends it the state.
    bool quarantine = false;
    /// Whether no other voter could send the state. Damage then prevents the start, as that of a standalone server does.
    std::function<bool(const HardState&)> votes_alone = [](const HardState&) { return false; };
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

struct Quarantine {
    /// Where the log and checkpoint are now. With a separate log directory, the log is there, under the same name.
    std::filesystem::path directory;
    std::string reason;
};

struct RecoveryVisitor {
    CheckpointVisitor state;
    /// The state of the checkpoint is complete, and records follow. Their changes may be put into the checkpoint at
    /// once.
    std::function<Result<void>(const RecoveredState&, Checkpoint&)> on_state;
    std::function<void(LogRecord)> on_record;  // records after the checkpoint, in order
    /// With StorageOptions::quarantine: discard everything received so far. The visit starts again from the beginning.
    /// Called as soon as the files are moved, so also if the start fails afterwards.
    std::function<void(const Quarantine&)> on_quarantine{};
};

struct Storage {
    std::unique_ptr<DataDir> directory;  // must outlive the others, because it holds the lock
    std::unique_ptr<HardStateWriter> hard_state;
    std::unique_ptr<Checkpoint> checkpoint;
    std::unique_ptr<Log> log;
    std::unique_ptr<Installer> installer;
    StoredHardState hard_state_found;
    CheckpointSummary checkpoint_found;
    LogScan log_found;
    std::optional<Quarantine> quarantine;
    bool initialized = false;  // kInitializeFile was there, and this member is empty
};

Result<Storage> open_storage(const StorageOptions& options, const RecoveryVisitor& visitor);

/// Treats the log and checkpoint of a stopped member as damaged. Returns where they are now.
Result<std::filesystem::path> quarantine_data(const StorageOptions& options);

}  // namespace zabd::storage
