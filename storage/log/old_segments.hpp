// Finds the segments whose records a start need not read, so that a long log for feeds does not make it slower.
//
// Rules     A segment is old if the checkpoint covers it, and LogOptions::checked_bytes of later segments too. Its first
//           batch says where it begins, and that of the next segment where it ends. The end of an epoch and the position
//           of a truncation can only be found among the records, so a segment with either is never old.
// Errors    none: a segment that looks wrong is not old, so the start reads it and reports that. Corruption within an
//           old one is found by the scrubber, or by the read that meets it.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/log.hpp"
#include "storage/log/scan.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace zabd::storage {

/// A segment that the writer has left.
struct ClosedSegment {
    std::uint64_t bytes = 0;
    SegmentScan scan;
};
using ClosedSegments = std::map<std::uint64_t, ClosedSegment>;  // by number

/// As far as the header of the first batch.
Result<std::string> read_segment_head(File& file);

/// `names`: the log's directory, as FileSystem::list() gives it. `options.files` is not nullptr. Each scan has a single
/// batch, which stands for all.
[[nodiscard]] ClosedSegments old_segments(const LogOptions& options, std::span<const std::string> names,
                                          Zxid checkpointed);

}  // namespace zabd::storage
