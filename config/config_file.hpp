// Reads the configuration as a start does: zoo.cfg, and the JVM flags of an existing ZooKeeper installation.
//
// Rules     A ZooKeeper flag (jvm_flags.hpp) has the effect of a line in the file, but the file wins over it. The few
//           flags that ZooKeeper does not read from the file, such as jute.maxbuffer, win over the file.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "config/jvm_flags.hpp"

#include <filesystem>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::config {

/// Reads the file again, with the flags of the first reading: no script runs. May be called on any thread.
using Reread = std::function<Result<Config>()>;

struct ConfigReading {
    Result<Config> config;
    std::vector<std::string> warnings_before_error;  // if config is an error: a misspelt key may explain it
    Reread reread{};                                 // empty: there is no file, or it is a pipe
};

/// Parses the text of a file. `name` is the file's name in messages.
[[nodiscard]] ConfigReading parse_with_flags(std::string_view text, const std::string& name, const Overrides& overrides,
                                             std::span<const JvmFlag> flags);
/// Reads the file, and flags from the environment and from scripts in the file's directory.
[[nodiscard]] ConfigReading read_with_flags(const std::filesystem::path& file, const Overrides& overrides,
                                            const GetEnvironment& environment, Scripts scripts = Scripts::kIfTrusted);

}  // namespace zabd::config
