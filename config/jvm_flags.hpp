// Finds the flags with which an existing installation starts ZooKeeper's JVM. Many ZooKeeper options are set there and
// not in zoo.cfg, also those that require authentication. So no flag is dropped or guessed: a flag that cannot be
// determined is an error.
//
// Source    The variables that ZooKeeper's, Kafka's and Pulsar's scripts and the JVM itself read, as the environment
//           and then the shell scripts beside zoo.cfg set them: zookeeper-env.sh, java.env and environment (Debian's).
// Rules     bash runs the scripts (script_running.hpp) if no other user can change them (script_trust.hpp). Otherwise
//           they are an error. With ZABD_SCRIPTS_ARE_SOURCED in the environment, a shell has run the first two already,
//           so the third is trusted as they were.
//           The scripts in /etc/zabd are always run. That cannot depend on an argument: a server starts its successor
//           with its own arguments, and the successor must get the flags of a restart.
#pragma once

#include "base/result.hpp"

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace zabd::config {

struct JvmFlag {
    std::string text;   // "-Dzookeeper.skipACL=yes"
    std::string place;  // its variable: "SERVER_JVMFLAGS"
};

/// Returns the value of a variable, or nullptr, as std::getenv does.
using GetEnvironment = std::function<const char*(const char* name)>;

enum class Scripts { kIfTrusted, kRun };

/// The scripts that ZooKeeper would run for this zoo.cfg if they existed.
[[nodiscard]] std::vector<std::filesystem::path> scripts_beside(const std::filesystem::path& configuration);

/// Whether these scripts run whoever can change them: with kRun, and in /etc/zabd.
[[nodiscard]] bool scripts_are_asked_for(const std::filesystem::path& configuration, Scripts scripts);

/// `configuration`: the path of zoo.cfg. In the order in which the JVM gets them. If a flag is repeated, the last one
/// wins.
[[nodiscard]] Result<std::vector<JvmFlag>> read_jvm_flags(const std::filesystem::path& configuration,
                                                          const GetEnvironment& environment,
                                                          Scripts scripts = Scripts::kIfTrusted);

}  // namespace zabd::config
