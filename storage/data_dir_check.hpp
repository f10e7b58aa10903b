// Checks whether a data directory could be opened, without creating or changing anything.
#pragma once

#include "base/result.hpp"

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>

namespace zabd::storage {

/// The error that DataDir::open() would give, as far as it can be known without opening the directory.
Result<void> check_data_dir(const std::filesystem::path& root, const std::filesystem::path& log_root);
/// Part of that: an error if `root` has its log elsewhere and `log_root` has no trace of one. That may be temporary.
Result<void> check_log_mounted(const std::filesystem::path& root, const std::filesystem::path& log_root);
/// ErrorKind::kInUse if a server has the directory open. Works on a read-only disk.
Result<void> check_unlocked(const std::filesystem::path& root);
/// The process that has the directory open, as it has noted itself; 0: it has not. nullopt: there is none.
[[nodiscard]] std::optional<pid_t> lock_holder(const std::filesystem::path& root);
/// DataDir::identity() of generation 0. nullopt: the directory has no `format`.
Result<std::optional<std::uint64_t>> identity_in_format(const std::filesystem::path& root);

}  // namespace zabd::storage
