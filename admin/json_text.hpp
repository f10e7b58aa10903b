// Converts between JSON values and text. Use it instead of parse() and dump(), so that the library's parser and
// serializer are compiled once, and with optimization.
#pragma once

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>

namespace zabd::admin {

/// One line, without its end. Invalid UTF-8 becomes U+FFFD.
[[nodiscard]] std::string json_text(const nlohmann::json& value);

/// If the text is not JSON, the result is_discarded(). Exceptions of `on_event` pass through.
[[nodiscard]] nlohmann::json parse_json(std::string_view text, const nlohmann::json::parser_callback_t& on_event = {});
[[nodiscard]] bool is_valid_json(std::string_view text);

}  // namespace zabd::admin
