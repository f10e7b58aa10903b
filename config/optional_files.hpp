// Checks files that the configuration names, but without which a server starts and serves.
//
// Why       Reading zoo.cfg must not touch them, because their disk or share may hang.
// Time      No check waits longer than kOptionalFileWaitMax.
#pragma once

#include "config/config.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace zabd::config {

inline constexpr std::chrono::seconds kOptionalFileWaitMax{1};

/// For the archive's directory and its environment file.
[[nodiscard]] std::vector<std::string> archive_warnings(const Config& config);
/// For zabd.wantedMembersFile. Empty: it is valid, or missing.
[[nodiscard]] std::string wanted_members_warning(const Config& config);

}  // namespace zabd::config
