// Small helpers for text that people read or write.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd {

/// "0x200000007": how zxids and session ids are shown everywhere, so that one can be searched for in all logs.
[[nodiscard]] std::string hex(std::uint64_t number);
[[nodiscard]] inline std::string hex(Zxid zxid) { return hex(zxid.value); }
[[nodiscard]] inline std::string hex(SessionId session) { return hex(static_cast<std::uint64_t>(session)); }

/// Two digits for each byte, in lower case.
[[nodiscard]] std::string hex_of_bytes(std::string_view bytes);
/// nullopt unless the text is pairs of hexadecimal digits, in either case.
[[nodiscard]] std::optional<std::string> from_hex(std::string_view text);

/// Text from outside for a log line or a message: everything but printable ASCII becomes \xHH, and what follows the
/// first 200 bytes becomes "...". So nobody can forge a log line or send commands to a terminal.
[[nodiscard]] std::string printable(std::string_view text);

/// Returns what precedes the first of the `separators`, or all the text. Removes that and the separator from `text`.
std::string_view take_until(std::string_view separators, std::string_view& text);

/// Without blanks at its ends.
[[nodiscard]] std::string_view trimmed(std::string_view text, std::string_view blanks = " \t");

/// Without the three bytes that editors on Windows put before UTF-8.
[[nodiscard]] inline std::string_view without_byte_order_mark(std::string_view text) {
    return text.starts_with("\xef\xbb\xbf") ? text.substr(3) : text;
}

/// Converts ASCII letters to lower case.
[[nodiscard]] std::string lowered(std::string_view text);

/// Compares without regard to case, in ASCII.
[[nodiscard]] bool equal_but_for_case(std::string_view one, std::string_view other);

}  // namespace zabd
