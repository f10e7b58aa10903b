// Merges the lines of zoo.cfg with the flags of ZooKeeper's JVM.
#pragma once

#include "base/properties.hpp"
#include "config/jvm_flags.hpp"

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::config {

/// ZooKeeper's prefix for the Java property of a key.
inline constexpr std::string_view kPropertyPrefix = "zookeeper.";
inline constexpr std::string_view kJaasKey = "java.security.auth.login.config";

struct ConfigLine {
    std::string key;
    std::string value;
    std::string place;   // "zoo.cfg:12"
    std::string before;  // text before the key: "-Dzookeeper." for a flag

    [[nodiscard]] std::string key_shown() const;
};

struct MergedSettings {
    /// One for each key, the same that ZooKeeper uses: the last of repeated lines, and a line rather than a flag,
    /// unless ZooKeeper reads the key only from flags.
    std::vector<ConfigLine> lines;
    /// The flags that set no key. `key` is the whole name of each.
    std::vector<ConfigLine> strays;
};

/// `name` is the file's name. Adds a warning for each flag without an effect.
[[nodiscard]] MergedSettings merge_settings(const std::vector<Property>& properties, const std::string& name,
                                            std::span<const JvmFlag> flags, std::vector<std::string>& warnings);

/// The system properties that ZooKeeper would have: of the flags that are certain, and each line with the prefix.
[[nodiscard]] std::map<std::string, std::string> java_properties(const std::vector<Property>& properties,
                                                                 std::span<const JvmFlag> flags);

/// Whether a flag of the JVM, such as "-Dzookeeper.skipACL=", can change what zabd does, or looks like one that
/// controls access.
[[nodiscard]] bool affects_zabd(std::string_view flag);
[[nodiscard]] bool names_file_of_flags(std::string_view flag);

}  // namespace zabd::config
