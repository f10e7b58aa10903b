// For messages that propose a remedy.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace zabd {

/// The name that `typed` most likely stands for: it differs in case, and in at most two characters. Empty: there is
/// none.
[[nodiscard]] std::string closest_name(std::string_view typed, std::span<const std::string> names);

/// One word for sh, in quotes if it needs them, so that a suggested command can be copied.
[[nodiscard]] std::string shell_word(std::string_view word);

}  // namespace zabd
