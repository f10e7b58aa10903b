// Checks for `zabd --check` beyond the text of the configuration: directories, addresses and certificates. Creates and
// changes nothing, so a server with the same configuration may be running.
//
// Threads   any. A check blocks for the disk and for name servers.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "server/system/role_query.hpp"

#include <string>
#include <vector>

namespace zabd::programs {

struct StartCheck {
    std::vector<std::string> obstacles;  // temporary: another server is running, or data are not imported yet
    std::vector<std::string> problems;   // the server starts, but a port stays closed or fails its TLS handshakes
    bool isolated = false;               // one of these keeps it out of its ensemble
    Result<void> data;                   // the data directories. An error means exit code 3, or 2 for kBadConfig
    Result<void> listening;              // addresses and certificates. An error means exit code 1, or 2 for kBadConfig
};
/// `is_hot_restart`: clients are waiting, so the server cannot wait for its host name to resolve. Port problems that
/// the running server has not started with are errors then.
/// `running`: the ports of the server that runs in the data directory. A restart frees them, and the directory.
[[nodiscard]] StartCheck check_start(const config::Config& config, bool is_hot_restart = false,
                                     const server::PortNumbers& running = {});
/// The part of check_start() that covers the listeners, their certificates and the SASL credentials.
Result<std::vector<config::PortProblem>> check_ports(const config::Config& config);
/// `config` with the membership stored in the data directory, if that is newer.
[[nodiscard]] config::Config current_config(const config::Config& config);
/// Call it before the other checks. An error means exit code 1, so that a service manager retries. A wait in this
/// process might never end: a container need not see later mounts.
Result<void> check_mounts(const config::Config& config);
/// Warnings, because the server starts without its archive. It sends no request to a bucket.
[[nodiscard]] std::vector<std::string> check_archive(const config::Config& config);
[[nodiscard]] bool client_port_is_used(const config::Config& config);

/// What a start would understand: the ports, the directories, the id and the members.
[[nodiscard]] std::string summary_text(const config::Config& config);

}  // namespace zabd::programs
