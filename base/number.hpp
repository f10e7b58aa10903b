// Integers in text that a program wrote: digits, for a signed type perhaps after a minus, and no blanks or prefixes. A
// number that its type cannot hold is no number. For what people write in zoo.cfg, see config_number.hpp.
#pragma once

#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <system_error>

namespace zabd {

/// Removes the number at the start of `text`. If there is none, `text` stays as it is.
template <std::integral Number>
[[nodiscard]] std::optional<Number> take_number(std::string_view& text, int base = 10) {
    Number number{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    if (error != std::errc{}) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return number;
}

/// Removes a number and the `separator` after it. Unless both are there, `text` stays as it is.
template <std::integral Number>
[[nodiscard]] std::optional<Number> take_number_before(char separator, std::string_view& text, int base = 10) {
    auto rest = text;
    const auto number = take_number<Number>(rest, base);
    if (!number || !rest.starts_with(separator)) return std::nullopt;
    text = rest.substr(1);
    return number;
}

/// The number at the start of `text`, whatever follows it.
template <std::integral Number>
[[nodiscard]] std::optional<Number> leading_number(std::string_view text, int base = 10) {
    return take_number<Number>(text, base);
}

/// The whole text as a number.
template <std::integral Number>
[[nodiscard]] std::optional<Number> parse_number(std::string_view text, int base = 10) {
    const auto number = take_number<Number>(text, base);
    return text.empty() ? number : std::nullopt;
}

/// A zxid or a session id, as hex() prints it: "0x200000007".
[[nodiscard]] inline std::optional<std::uint64_t> parse_hex(std::string_view text) {
    return text.starts_with("0x") ? parse_number<std::uint64_t>(text.substr(2), 16) : std::nullopt;
}

}  // namespace zabd
