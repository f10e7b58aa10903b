// What the log and the health record tell an operator about corruption that a running server has found.
#pragma once

#include "config/config.hpp"
#include "config/stored_members.hpp"

#include <string>

namespace zabd::server {

/// Call it on the core thread, which may change the members in `config`.
[[nodiscard]] inline std::string advice_while_running(const config::Config& config) {
    if (!votes_alone(config)) return "This member needs the state of the others";
    return "Only its memory has the intact tree, so do not kill this server. Unless it rewrites its files within "
           "seconds, free disk space for twice that tree, and restart it with SIGTERM, which rewrites them";
}

}  // namespace zabd::server
