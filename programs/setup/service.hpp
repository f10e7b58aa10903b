// The systemd service `zabd` on this machine: its user, its unit, and the directories that it may write.
#pragma once

#include "programs/setup/files.hpp"
#include "programs/setup/programs.hpp"
#include "programs/setup/properties_text.hpp"

#include <string>

namespace zabd::setup {

struct ServiceUser {
    uid_t user = 0;
    gid_t group = 0;

    /// For configuration, which only root may change.
    [[nodiscard]] Access may_read() const { return {0640, 0, group}; }
    [[nodiscard]] Access may_write() const { return {0640, user, group}; }
};

/// Refuses if the service could not use this program, or the directories in `settings`. Where the package is installed,
/// only its program may run as the service. Changes nothing.
Result<void> check_service(const PropertiesText& settings);
/// Creates it unless it exists.
Result<ServiceUser> service_user();
/// Creates the user and those directories, unless they exist.
Result<ServiceUser> prepare_service(const PropertiesText& settings);
/// Makes a command run with the service's user, groups and home.
[[nodiscard]] Words as_service(Words command);
/// `zabd --check` as the service's user. Returns the warnings.
Result<std::string> check_as_service(const Path& settings_file);
/// Without the package, this also puts a unit and links to the programs into /usr/local; with it, it removes them.
/// Returns whether anything has changed.
Result<bool> install_unit(const PropertiesText& settings);

/// The id of its main process; empty if it does not run.
[[nodiscard]] std::string service_process();
Result<void> enable_service();
/// Also enables it.
Result<void> start_service();
Result<void> stop_service();
/// An error with the last lines of the service's log.
[[nodiscard]] std::unexpected<Error> service_failure(const std::string& what);

}  // namespace zabd::setup
