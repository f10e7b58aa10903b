// Habits from shells, templates and word processors that a properties file takes literally.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::config {

/// A sentence that names the likely mistake and its remedy, and shows nothing of the value. Empty: there is none.
/// A `secret` may have any characters, so only its ends count.
[[nodiscard]] std::string likely_mistake(std::string_view value, bool secret);

/// Whether a shell or a template was to replace a part of the value: ${NAME}, $(NAME), $NAME, {{ name }}, %NAME%,
/// @NAME@, __NAME__ or <name>. In a `secret`, only a form counts that hardly any password has: pa$$word and $ecret1 pass.
[[nodiscard]] bool has_placeholder(std::string_view value, bool secret);
/// Follows the name of such a value.
inline constexpr const char* kPlaceholderAdvice =
    "has a placeholder that nothing has replaced. Variables are not expanded here: write the value itself";

/// If `written` does not exist, but a shell would read it as a directory with a server's data: that directory.
[[nodiscard]] std::optional<std::filesystem::path> data_directory_meant(std::string_view written);

}  // namespace zabd::config
