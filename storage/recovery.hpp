// Reads the valid generation at a start, without threads: the state of the checkpoint, then the records of the log
// after it. Then it removes the other generations.
//
// Rules     Everything is checked before a torn tail is cut. After an error, discard all that the visitor got.
// Invariant On success, the log's begin <= the checkpoint's zxid <= the log's end. Only later records are replayed.
// Errors    ErrorKind::kCorrupt only with proof: the disk has answered, and what it holds is damaged or incomplete. The
//           files are left as they are (repair.hpp). After any other error, the directory is as after a crash.
#pragma once

#include "base/result.hpp"
#include "storage/generations.hpp"
#include "storage/hard_state.hpp"
#include "storage/log/segments.hpp"

#include <functional>
#include <memory>
#include <vector>

namespace zabd::storage {

struct Preload;

/// What is known when the state of the checkpoint is complete.
struct RecoveredState {
    StoredHardState hard_state;
    CheckpointSummary checkpoint;
    Zxid log_begin;                // later records can be read from the log
    std::vector<Zxid> epoch_ends;  // the last zxid of each finished epoch, after log_begin and up to the checkpoint
};

/// `Target`: the form in which the visitor gets the open checkpoint.
template <class Target>
struct RecoveryVisitor {
    CheckpointVisitor state;
    /// The state of the checkpoint is complete, and records follow. Their changes may be put into the checkpoint at
    /// once.
    std::function<Result<void>(const RecoveredState&, Target)> on_state;
    std::function<void(LogRecord)> on_record;  // records after the checkpoint, in order
    /// The visitor has got this already (preload.hpp), so `state` gets nothing and `on_record` only the rest. If the
    /// data do not begin with it, that is an error, and they can be opened again without it.
    const Preload* preloaded = nullptr;
};
using StoreVisitor = RecoveryVisitor<std::unique_ptr<CheckpointStore>>;

struct RecoveredFiles {
    std::unique_ptr<HardStateFile> hard_state;
    std::unique_ptr<LogSegments> log;
    LogScan scan;
    bool initialized = false;  // Layout::initialize_file() was there, and this server is empty
};

/// The hard state, if it can be trusted to name the valid generation.
Result<std::unique_ptr<HardStateFile>> open_hard_state(Volume& files, const Layout& layout);

/// Saves Provenance::kCopy.
Result<void> mark_as_copy(Volume& files, const Layout& layout);

Result<RecoveredFiles> recover(const Generations& generations, const StoreVisitor& visitor);

}  // namespace zabd::storage
