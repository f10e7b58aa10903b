// Reads the lines of zoo.cfg that restrict access as they were meant.
//
// In a properties file, a trailing comment is part of the value. ZooKeeper reads "true # for all" as false, and so it
// does "yes". For most keys zabd does the same, and warns. For the keys here, that would leave something open.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace zabd::server {

/// The value to apply in place of the written one. nullopt: the key restricts nothing, or the value is as meant.
[[nodiscard]] std::optional<std::string> intended_restriction(std::string_view key, std::string_view value);

}  // namespace zabd::server
