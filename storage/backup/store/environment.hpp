// The environment of a store's program, which has its credentials.
#pragma once

#include "base/result.hpp"

#include <filesystem>
#include <map>
#include <string>

namespace zabd::backup {

using Variables = std::map<std::string, std::string>;

/// The file's lines are NAME=value, with optional quotes and `export`, or comments. ErrorKind::kBadConfig names a line,
/// but does not show it.
Result<Variables> variables_in(const std::filesystem::path& file);
/// This process's variables, overruled by those of `file` unless that is empty.
Result<Variables> environment_with(const std::filesystem::path& file);

/// Hides the values of variables with names such as SECRET or PASSWORD, and the users and queries of URLs.
[[nodiscard]] std::string without_secrets(std::string text, const Variables& variables);

}  // namespace zabd::backup
