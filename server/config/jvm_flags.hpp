// Finds the flags with which an existing installation starts ZooKeeper's JVM. Many ZooKeeper options are set there and
// not in zoo.cfg.
//
// Sources   SERVER_JVMFLAGS and JVMFLAGS in the environment, and the shell scripts beside zoo.cfg: zookeeper-env.sh,
//           java.env and environment (Debian's, with JAVA_OPTS). The scripts are parsed, not run: every assignment to
//           one of these variables has an effect, even in a branch, and other variables are not expanded. With
//           ZABD_SCRIPTS_ARE_SOURCED in the environment, a shell has run the first two, and they are not read.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::server {

struct JvmFlag {
    std::string text;   // "-Dzookeeper.skipACL=yes"
    std::string place;  // "java.env:3", or "SERVER_JVMFLAGS" for the environment
};

/// Returns the value of a variable, or nullptr, as std::getenv does.
using GetEnvironment = std::function<const char*(const char* name)>;

/// In the order in which the JVM gets them. If a flag is repeated, the last one wins.
[[nodiscard]] std::vector<JvmFlag> read_jvm_flags(const std::filesystem::path& directory,
                                                  const GetEnvironment& environment);

}  // namespace zabd::server
