// A setting that restricts access is in force, or the server does not start. The table of keys says which keys do
// (KeyTraits). ZooKeeper takes a slip in any of them for "not set", and so leaves something open.
#pragma once

#include "base/result.hpp"
#include "config/checks/near_misses.hpp"
#include "config/key_sources.hpp"
#include "config/key_values.hpp"

#include <optional>
#include <span>
#include <string>

namespace zabd::config {

/// Reads a line as it was meant. In a properties file, a trailing comment is part of the value, and ZooKeeper reads
/// "true # for all" and "yes" as false. Returns the value to apply in place of the written one. nullopt: the key
/// restricts nothing, or the value is as meant.
[[nodiscard]] std::optional<std::string> intended_restriction(const ConfigLine& line);

/// For a line whose key zabd acts on: fails if it controls access, but its value is empty, a placeholder, or a flag that
/// is neither on nor off. Messages show nothing of a `secret`.
Result<void> check_restricting_value(const ConfigLine& line, bool secret);

/// For a setting without an effect: fails if it looks like one that controls access, unless `lines` or the default say
/// the same.
Result<void> check_no_restriction_is_lost(const ConfigLine& stray, Addressee addressee,
                                          std::span<const ConfigLine> lines);

}  // namespace zabd::config
