// Conversion of a znode's data and ACL to JSON values and back.
#pragma once

#include "wire/acl.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::admin {

/// With kJson, the value is the text of the JSON document, not the parsed document.
enum class Format : std::uint8_t { kAuto, kText, kJson, kHex, kBase64 };

/// "auto", "text", "json", "hex", "base64".
[[nodiscard]] std::optional<Format> format_of(std::string_view name);
[[nodiscard]] std::string_view name_of(Format format);

/// Data as text for the API. If `format` would lose information, the next suitable format is used: text for invalid
/// JSON, hex for invalid UTF-8. So a client that writes back the value it received changes nothing.
struct EncodedValue {
    Format format = Format::kText;  // never kAuto
    std::string value;
    std::size_t size = 0;  // size of the whole data in bytes
    bool truncated = false;
};

/// Converts at most `bytes_max` bytes; text is not cut inside a character. kAuto selects json for a JSON object or
/// array; text for UTF-8 whose only control characters are tabs and line ends; otherwise hex.
[[nodiscard]] EncodedValue encode_value(std::string_view data, Format format, std::size_t bytes_max);

/// Converts a value back to bytes. nullopt: invalid hex, base64 (padding is required) or JSON, or kAuto.
[[nodiscard]] std::optional<std::string> bytes_of(std::string_view value, Format format);

/// nullopt: an unknown or repeated letter.
[[nodiscard]] std::optional<std::int32_t> permissions_of(std::string_view perms);

}  // namespace zabd::admin
