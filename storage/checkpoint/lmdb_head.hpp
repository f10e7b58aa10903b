// The published state of the checkpoint's file: a copy of its first two pages, in which LMDB stores where its trees
// begin.
//
// Why       LMDB writes a batch and those pages, then syncs everything at once, and fsyncs of the log wait that long.
//           So LMDB is told not to sync (MDB_NOSYNC), and LmdbEnvironment::sync() lets the disk write a little at a
//           time. But then the first pages may reach the disk before the pages that they point to. So a start ignores
//           them and uses this copy, which is replaced in one step after everything it points to is durable.
// Errors    ErrorKind::kCorrupt if the copy is missing or its checksum is wrong.
//
// Except for the first two pages, LMDB never writes to a page of the newest state or of the one before it: it uses
// pages that were free in both. So when the first two pages are restored, the state before the unfinished batch is
// complete, whatever part of the batch has reached the disk. tests/unit/storage/checkpoint/lmdb_crash_test.cpp tests
// this.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <filesystem>

namespace zabd::storage {

/// Saves the first two pages of LMDB's file `data`. The whole file must have been synced.
Result<void> save_head(const std::filesystem::path& data, std::uint64_t page_bytes);

/// Writes the saved pages back to the file, which nobody may have open.
Result<void> restore_head(const std::filesystem::path& data);
/// Would restore_head() change the file? False also if `head` is corrupt.
Result<bool> differs_from_head(const std::filesystem::path& data);
[[nodiscard]] std::filesystem::path head_of(const std::filesystem::path& data);

}  // namespace zabd::storage
