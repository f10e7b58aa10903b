// Reads records from the log's files, starting at a batch that the index has found.
//
// Checks    every checksum, and that each batch continues the previous one.
// Errors    ErrorKind::kCorrupt with file and offset; ErrorKind::kIo.
// Threads   any: it opens the files itself, and reads no bytes that the writer still changes.
#pragma once

#include "base/result.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/format.hpp"
#include "storage/log/index.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <span>

namespace zabd::storage {

struct LogFiles {
    FileSystem& files;
    const std::filesystem::path& directory;
    std::uint64_t identity = 0;
};

/// Called with each position and the record that leads to it; for the first position the record is nullptr. Return
/// false to stop.
using PositionVisitor = std::function<bool(const LogPosition&, const RecordView*)>;

Result<void> walk_log(const LogFiles& log, std::span<const LogIndex::Extent> extents, const PositionVisitor& visit);

}  // namespace zabd::storage
