// The times of the last backup or snapshot that a caller has fetched from this server, and of a later attempt.
//
// Format    The files zabd/last-backup and zabd/last-backup.begun of the data directory have them in ms since 1970, as
//           text.
// Errors    never fail a backup. There is no fsync, so a power failure may lose a time.
#pragma once

#include "admin/data_jobs.hpp"
#include "base/time.hpp"

#include <cstdint>
#include <filesystem>

namespace zabd::admin {

enum class BackupStep : std::uint8_t { kBegun, kFinished };

/// Writes the file on the thread of `jobs`.
boost::asio::awaitable<void> record_backup(DataJobs& jobs, std::filesystem::path data_dir, BackupStep step);
/// Reads the file on the calling thread. 0: none is known.
[[nodiscard]] WallTime last_backup(const std::filesystem::path& data_dir, BackupStep step);

}  // namespace zabd::admin
