// Turns a view of the checkpoint into the stream that a learner reads.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"

#include <memory>
#include <mutex>

namespace zabd::storage {

/// A read-only view of the state of one batch, while later batches are written.
///
/// When an LMDB environment grows, LMDB moves its map, and readers with it. And a process may open an environment only
/// once. So a view reads from a second opening of the file, without locks, whose map does not move. A read transaction
/// of the first opening keeps LMDB from reusing the pages.
///
/// Threads   open() and end_if_idle() from the checkpoint's thread; the rest from any, one at a time.
/// Errors    ErrorKind::kIo also if LMDB's table of readers is full.
class LmdbView {
public:
    /// A view of the newest state. Call it while no write transaction is open.
    static Result<std::shared_ptr<LmdbView>> open(std::shared_ptr<LmdbEnvironment> environment, Instant now);

    /// While the returned lock is held, the view does not end. The lock is empty if the view has ended already.
    [[nodiscard]] std::unique_lock<std::mutex> keep_open();
    /// Notes that the view was read at `now`. Call with the lock of keep_open().
    void note_use(Instant now) { last_use_ = now; }
    void end_if_idle(Instant now);

    [[nodiscard]] const LmdbEnvironment& environment() const { return *view_; }
    [[nodiscard]] MDB_txn* transaction() const { return transaction_.get(); }

private:
    LmdbView() = default;

    std::shared_ptr<LmdbEnvironment> environment_;
    std::unique_ptr<LmdbEnvironment> view_;
    LmdbTransaction transaction_;  // of view_

    std::mutex mutex_;     // guards all members below
    LmdbTransaction pin_;  // of environment_; nullptr: the view has ended
    Instant last_use_{};
};

/// `meta` must belong to the state of the view.
std::unique_ptr<SnapshotSource> snapshot_of(std::shared_ptr<LmdbView> view, const CheckpointMeta& meta);

}  // namespace zabd::storage
