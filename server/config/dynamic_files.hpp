// The files in which ZooKeeper keeps the members: zoo.cfg.dynamic.VERSION, and the line of zoo.cfg that names it.
//
// Truth     the data directory has the members that count. These files are for people, for tools, for ZooKeeper, and
//           for a start with an empty directory (hazard Z-30).
// Crashes   each file is replaced in one step, and zoo.cfg last.
#pragma once

#include "base/result.hpp"
#include "server/config/server_list.hpp"

#include <filesystem>

namespace zabd::server {

/// The version is the end of the file's name; 0 if that is no number.
Result<EnsembleLines> read_dynamic_file(const std::filesystem::path& file);

/// Writes `static_file`.dynamic.VERSION, and returns its path.
Result<std::filesystem::path> write_dynamic_file(const std::filesystem::path& static_file, const EnsembleLines& lines);

/// Writes the dynamic file, and makes `static_file` name it in place of its own lines about members. Comments and other
/// lines stay. The first time, `static_file`.bak gets the former text. `self` is one of the members.
Result<void> write_config_files(const std::filesystem::path& static_file, const EnsembleLines& lines, ServerId self);

}  // namespace zabd::server
