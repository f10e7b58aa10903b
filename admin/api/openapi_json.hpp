// The text of openapi.json, which the build embeds in the program.
#pragma once

#include <string_view>

namespace zabd::admin {

/// The memory is static.
[[nodiscard]] std::string_view openapi_json();

}  // namespace zabd::admin
