// The time at which this server last sent a complete backup or snapshot to a caller.
//
// Format    The file zabd/last-backup of the data directory has it in ms since 1970, as text.
// Errors    never fail a backup. There is no fsync, so a power failure may lose the time.
#pragma once

#include "admin/data_jobs.hpp"
#include "base/time.hpp"

#include <filesystem>

namespace zabd::admin {

/// Writes the file on the thread of `jobs`.
boost::asio::awaitable<void> record_backup(DataJobs& jobs, std::filesystem::path data_dir);
/// Reads the file on the calling thread. 0: none is known.
[[nodiscard]] WallTime last_backup(const std::filesystem::path& data_dir);

}  // namespace zabd::admin
