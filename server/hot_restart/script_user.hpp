// Keeps root's hot restart, --check and --status from running scripts that the service's user may have written.
//
// The scripts beside zoo.cfg run while the configuration is read, and may run any other file. So root becomes the
// server's user before that. If no server runs, or one of root, the process stays root. Then nobody else may be able
// to change zoo.cfg, the scripts, dataDir or the way to them. A server's own child needs no check: it gains no rights.
// A process that will not serve leaves dataDir out, and becomes the owner of the rest if that is a single other user.
#pragma once

#include "base/result.hpp"
#include "server/config/config.hpp"
#include "server/config/jvm_flags.hpp"

#include <filesystem>

namespace zabd::server::hot_restart {

/// Call it before the configuration `file` is read. Does nothing unless this is root and bash would run scripts.
[[nodiscard]] Result<void> become_script_user(const std::filesystem::path& file, const Overrides& overrides,
                                              Scripts scripts, bool serves);

}  // namespace zabd::server::hot_restart
