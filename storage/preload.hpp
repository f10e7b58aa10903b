// The first part of recovery in a hot restart, done while the old process still has the data directory open.
//
// Rules     It changes nothing and takes no lock, so what it reads may be outdated at once. open_storage() continues
//           from a Preload only if that is a prefix of what it would read itself: the checkpoint is the same, and the
//           log still has the same records.
// Use       The other process must hold its checkpoint (Checkpoint::hold), or that check fails. Whether the records are
//           committed is for the caller to find out.
// Errors    Failures do not imply corruption, because the files may have changed during a read.
#pragma once

#include "base/hard_state.hpp"
#include "base/result.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/layout.hpp"
#include "storage/log/tailer.hpp"

#include <functional>

namespace zabd::storage {

struct Preload {
    HardState hard_state;  // without the members
    CheckpointMeta checkpoint;
    LogPrefix log;
};

struct PreloadVisitor {
    CheckpointVisitor state;
    /// The state of the checkpoint is complete, and records follow.
    std::function<Result<void>(const CheckpointSummary&, const HardState&)> on_state;
    std::function<void(LogRecord)> on_record;
    /// Asked after each segment, and each mebibyte of nodes. An error ends the preload.
    std::function<Result<void>()> check_cancelled = [] { return Result<void>(); };
};

/// Reads the checkpoint, and then the log until it has caught up with the writer.
Result<Preload> preload(const Layout& layout, const PreloadVisitor& visitor);

}  // namespace zabd::storage
