// Runs zabd.archive.command for one file.
//
// Shell     /bin/sh runs the command in the file's directory. %p and %f become the file's name, in which no character
//           has a meaning for the shell; %% becomes %.
// End       The command and its children are killed after kArchiveCommandMax, or when `stopping` is set.
// Errors    ErrorKind::kIo with the exit code and the end of the command's output, but not the command: it may have a
//           password.
#pragma once

#include "base/result.hpp"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <string_view>

namespace zabd::server {

inline constexpr std::chrono::hours kArchiveCommandMax{1};

Result<void> run_archive_command(std::string_view command, const std::filesystem::path& file,
                                 const std::atomic<bool>& stopping);

}  // namespace zabd::server
