// Reads whole files that people provide: configuration, scripts, tokens and certificates. Pipes work too.
//
// Errors    kBadConfig. The text continues the file's name, as in "cannot be read: Permission denied", and never shows
//           its content.
#pragma once

#include "base/plain_text.hpp"
#include "base/result.hpp"

#include <filesystem>
#include <string>

namespace zabd {

/// At most 256 MiB.
[[nodiscard]] Result<std::string> read_bytes(const std::filesystem::path& file);
/// The same, through plain_text().
[[nodiscard]] Result<std::string> read_text(const std::filesystem::path& file, LoneCr lone_cr = LoneCr::kRefused);
/// The first line of that text, without its end.
[[nodiscard]] Result<std::string> read_first_line(const std::filesystem::path& file);

}  // namespace zabd
