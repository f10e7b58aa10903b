// Finds a ZooKeeper server that runs on a data directory. ZooKeeper takes no lock, so this looks into /proc.
//
// Limits    Processes in other containers are not seen, nor those of other users where /proc hides them.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace zabd::server {

/// The id of a JVM that has a file of version-2 open for writing, or that runs ZooKeeper with this dataDir.
[[nodiscard]] std::optional<std::string> zookeeper_process(const std::filesystem::path& data_dir,
                                                           const std::filesystem::path& log_dir);

}  // namespace zabd::server
