#include "programs/zabctl/terminal_text.hpp"

#include "base/utf8.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <cwchar>

namespace zabd::zabctl {
namespace {

bool is_control(char32_t point) { return point < 0x20 || (point >= 0x7f && point <= 0x9f); }

/// Unicode's Bidi_Control, and the two separators that precede U+202A.
bool is_direction_mark(char32_t point) {
    return point == 0x61c || point == 0x200e || point == 0x200f || (point >= 0x2028 && point <= 0x202e) ||
           (point >= 0x2066 && point <= 0x2069);
}

bool is_printable(char32_t point) { return !is_control(point) && !is_direction_mark(point); }

struct Escaping {
    std::string_view kept;  // control characters
    bool json = false;
};

std::string with_escapes(std::string_view text, Escaping how) {
    const bool utf8 = is_utf8(text);
    std::string escaped;
    while (!text.empty()) {
        const auto [point, bytes] = utf8 ? first_character(text) : Character{static_cast<unsigned char>(text[0]), 1};
        if (((utf8 || point < 0x80) && is_printable(point)) || how.kept.contains(text[0])) {
            escaped += text.substr(0, bytes);
        } else if (bytes == 1 && !how.json) {
            escaped += fmt::format("\\x{:02x}", static_cast<std::uint32_t>(point));
        } else {
            escaped += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(point));
        }
        text.remove_prefix(bytes);
    }
    return escaped;
}

/// `text` is UTF-8.
std::size_t display_width(std::string_view text) {
    std::size_t width = 0;
    while (!text.empty()) {
        const auto [point, bytes] = first_character(text);
        const int cells = ::wcwidth(static_cast<wchar_t>(point));
        width += cells < 0 ? 1 : static_cast<std::size_t>(cells);
        text.remove_prefix(bytes);
    }
    return width;
}

}  // namespace

std::string for_terminal(std::string_view text) { return with_escapes(text, {.kept = "\n\t"}); }
std::string line_for_terminal(std::string_view text) { return with_escapes(text, {.kept = ""}); }
std::string json_for_terminal(std::string_view json) { return with_escapes(json, {.kept = "\n", .json = true}); }

std::string_view printable_prefix(std::string_view text) {
    std::size_t size = 0;
    for (;;) {
        const auto [point, bytes] = first_character(text.substr(size));
        if (bytes == 0 || !is_printable(point)) return text.substr(0, size);
        size += bytes;
    }
}

std::string in_columns(std::vector<std::string> words, std::size_t width) {
    constexpr std::size_t kGap = 2;
    std::size_t column_width = kGap;
    for (auto& word : words) {
        word = line_for_terminal(word);
        column_width = std::max(column_width, display_width(word) + kGap);
    }
    const auto columns = std::max<std::size_t>(1, (width + kGap) / column_width);
    const auto lines = (words.size() + columns - 1) / columns;
    std::string text;
    for (std::size_t line = 0; line < lines; ++line) {
        if (line != 0) text += '\n';
        for (auto i = line; i < words.size(); i += lines) {
            text += words[i];
            if (i + lines < words.size()) text.append(column_width - display_width(words[i]), ' ');
        }
    }
    return text;
}

}  // namespace zabd::zabctl
