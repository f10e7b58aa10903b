// Escapes untrusted text, so that it cannot inject terminal control sequences. Output applies this to everything that
// it prints to a terminal.
//
// Format    Control characters (C0, DEL) are escaped as \xNN; those of C1, direction marks and Unicode's line
//           separators as \uNNNN. If the text is not UTF-8, every byte above 0x7f is escaped as \xNN. Escaping twice
//           changes nothing more.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// Keeps newlines and tabs.
[[nodiscard]] std::string for_terminal(std::string_view text);
/// Escapes newlines and tabs too, so that the text cannot pass for another row or column.
[[nodiscard]] std::string line_for_terminal(std::string_view text);
/// Escapes with \uNNNN only, so that the JSON means the same.
[[nodiscard]] std::string json_for_terminal(std::string_view json);

/// The longest prefix of complete characters that line_for_terminal() would not escape.
[[nodiscard]] std::string_view printable_prefix(std::string_view text);

/// The words, escaped, down the columns of as few lines as fit into `width`. No newline at the end.
[[nodiscard]] std::string in_columns(std::vector<std::string> words, std::size_t width);

}  // namespace zabd::zabctl
