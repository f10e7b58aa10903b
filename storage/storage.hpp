// The open storage of a server: locks the data directory, recovers it (recovery.hpp), and gives each part its thread.
//
// Threads   No thread runs yet: start() the log, the checkpoint and the watch that are returned.
// Errors    those of DataDir, rebuild_file_copy() and recover().
#pragma once

#include "base/result.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/data_dir.hpp"
#include "storage/disk/file_watch.hpp"
#include "storage/hard_state_writer.hpp"
#include "storage/installer_thread.hpp"
#include "storage/log/log.hpp"
#include "storage/origin.hpp"
#include "storage/recovery.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <vector>

namespace zabd::storage {

struct StorageOptions {
    std::filesystem::path data_root;
    std::filesystem::path log_root;  // empty: data_root
    LogOptions log{};                // without directory, identity and files, which come from the data directory
    CheckpointTriggers checkpoint{};
    Report report{};
};

struct Storage {
    std::unique_ptr<DataDir> directory;  // must outlive the others, because it holds the lock
    std::unique_ptr<RunningMark> running;
    std::unique_ptr<FileWatch> watch;  // of all their files
    std::unique_ptr<HardStateWriter> hard_state;
    std::unique_ptr<Checkpoint> checkpoint;
    std::unique_ptr<Log> log;
    std::unique_ptr<InstallerThread> installer;
    StoredHardState hard_state_found;
    CheckpointSummary checkpoint_found;
    LogScan log_found;
    bool initialized = false;  // as in RecoveredFiles
};

Result<Storage> open_storage(const StorageOptions& options, const RecoveryVisitor<Checkpoint&>& visitor);

}  // namespace zabd::storage
