// Measures how long an fsync of the disk takes. An fsync that takes no time means that there is no disk, or that the
// disk keeps the data in a cache which a power loss empties.
#pragma once

#include "base/result.hpp"
#include "storage/disk/file.hpp"

#include <chrono>
#include <filesystem>

namespace zabd::storage {

/// A faster fsync did not reach a disk: the fastest ones need more.
inline constexpr std::chrono::microseconds kSyncPlausibleMin{15};

/// The median of a few writes of one block, each with its fsync, to a temporary file that is removed afterwards.
Result<std::chrono::microseconds> probe_sync(FileSystem& files, const std::filesystem::path& directory);

}  // namespace zabd::storage
