// A log or a checkpoint with its thread, outside a data directory.
#pragma once

#include "storage/checkpoint/checkpoint.hpp"
#include "storage/log/segments.hpp"

namespace zabd::storage {

inline Result<std::unique_ptr<Log>> open_threaded(const LogOptions& options, Zxid after,
                                                  const std::function<void(LogRecord)>& visit, LogScan& scan) {
    auto segments = ZABD_TRY(LogSegments::open(options, after, visit, scan));
    return Log::with_segments(options, std::move(segments));
}

inline Result<std::unique_ptr<Checkpoint>> open_threaded(const CheckpointOptions& options,
                                                         const CheckpointVisitor& visitor, CheckpointSummary& summary) {
    auto store = ZABD_TRY(Checkpoint::open_store(options, visitor, summary));
    return Checkpoint::with_store(options, std::move(store), summary.zxid);
}

}  // namespace zabd::storage
