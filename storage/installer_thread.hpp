// Runs a SnapshotInstaller (snapshot_installer.hpp) on a thread of its own.
//
// Use       put() the images of a whole state, the first ones with `begins`, then finish(). When `done` was called,
//           start the new log and checkpoint, pass them what was kept for them, and retire() the old ones.
// Order     Save hard state that refers to the new history only after `done`: otherwise it might be durable without
//           that history.
// Threads   calls from one thread (the core's). The work and `done` run on a thread of their own, which the first call
//           starts.
// Errors    If the disk is full, every step is retried each second, until it succeeds or drop() is called.
//           Any other failed write or fsync stops the process.
// Bounds    Images are written in batches of Draft::kBatchBytes. The caller keeps queued_bytes() small.
//
// Whatever is to be appended to the log or put into the checkpoint after finish() belongs to the new ones, so the
// caller keeps it until `done`. Ignore callbacks of the old ones from finish() on.
#pragma once

#include "base/ids.hpp"
#include "base/state_images.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/generations.hpp"
#include "storage/hard_state_writer.hpp"
#include "storage/log/log.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

namespace zabd::storage {

/// Gives the parts of an open generation their threads, which are not started yet.
struct GenerationThreads {
    Generations generations;
    CheckpointTriggers triggers;
    FileWatch& watch;

    /// `store` holds the state at `zxid`.
    [[nodiscard]] std::unique_ptr<Checkpoint> checkpoint(Generation generation, std::unique_ptr<CheckpointStore> store,
                                                         Zxid zxid) const;
    [[nodiscard]] std::unique_ptr<Log> log(Generation generation, std::unique_ptr<LogSegments> segments) const;
};

/// The new log and checkpoint, not started yet.
struct Installed {
    Zxid zxid;
    std::unique_ptr<Checkpoint> checkpoint;
    std::unique_ptr<Log> log;  // empty, and begins after `zxid`
};

class InstallerThread {
public:
    /// `hard_state` and the watch must outlive the installer.
    InstallerThread(const GenerationThreads& threads, Generation valid, HardStateWriter& hard_state);
    ~InstallerThread();
    InstallerThread(const InstallerThread&) = delete;
    InstallerThread& operator=(const InstallerThread&) = delete;

    /// `begins`: these images are the first of a state. Anything put before is discarded.
    void put(StateImages images, bool begins);
    /// The state is complete. `zxid` must be that of the last images.
    void finish(Zxid zxid, std::function<void(Installed)> done);
    /// Discards what was put. Do not call between finish() and `done`.
    void drop();
    /// Stops the log and checkpoint that were in use before `done`, and removes their files.
    void retire(std::unique_ptr<Log> log, std::unique_ptr<Checkpoint> checkpoint);
    /// Of images that were put, and that the installer has not taken up yet.
    [[nodiscard]] std::uint64_t queued_bytes() const;
    /// The failure of the step that waits for space. nullopt: none does.
    [[nodiscard]] std::optional<Error> disk_full_error() const;

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::storage
