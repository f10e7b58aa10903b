// The files in which ZooKeeper keeps the members: zoo.cfg.dynamic.VERSION, and the line of zoo.cfg that names it.
//
// Rules     The membership in the data directory is authoritative. These files are for people, for tools, for
//           ZooKeeper, and for a start with an empty directory (hazard Z-30).
// Order     To survive a crash, each file is replaced in one step, and zoo.cfg last.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"

#include <filesystem>

namespace zabd::config {

/// Of zoo.cfg or a dynamic file. An error names the file.
Result<std::string> config_file_text(const std::filesystem::path& file);

/// The version is the end of the file's name; 0 if that is no number.
Result<EnsembleLines> read_dynamic_file(const std::filesystem::path& file);

/// Reads zabd.wantedMembersFile. No servers: the file is missing.
Result<EnsembleLines> read_wanted_members(const std::filesystem::path& file);

/// Writes `static_file`.dynamic.VERSION, for version 0 `static_file`.dynamic.joining. Returns its path.
Result<std::filesystem::path> write_dynamic_file(const std::filesystem::path& static_file, const EnsembleLines& lines);

/// Writes the dynamic file, and makes zoo.cfg name it in place of its own lines about members. Comments and other
/// lines stay. zoo.cfg.bak gets the former text, unless it exists. `lines` have one for this server.
Result<void> write_config_files(const Config& config, const EnsembleLines& lines);

}  // namespace zabd::config
