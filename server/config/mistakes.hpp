// Habits from shells, templates and word processors that a properties file takes literally.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::server {

/// A sentence that names the likely mistake and its remedy, and shows nothing of the value. Empty: there is none.
/// A `secret` may have any characters, so only its ends count.
[[nodiscard]] std::string likely_mistake(std::string_view value, bool secret);

/// If `written` does not exist, but a shell would read it as a directory with a server's data: that directory.
[[nodiscard]] std::optional<std::filesystem::path> data_directory_meant(std::string_view written);

}  // namespace zabd::server
