#include "base/text.hpp"

#include "base/token_text.hpp"

#include <boost/algorithm/hex.hpp>

#include <algorithm>
#include <array>
#include <charconv>

namespace zabd {
namespace {

constexpr std::size_t kPrintableBytesMax = 200;

char to_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

}  // namespace

std::string hex(std::uint64_t number) {
    std::array<char, 16> digits{};
    const auto end = std::to_chars(digits.begin(), digits.end(), number, 16).ptr;
    return "0x" + std::string(digits.begin(), end);
}

std::string hex_of_bytes(std::string_view bytes) { return boost::algorithm::hex_lower(std::string(bytes)); }

std::optional<std::string> from_hex(std::string_view text) {
    if (text.size() % 2 != 0 || text.find_first_not_of("0123456789abcdefABCDEF") != text.npos) return std::nullopt;
    return boost::algorithm::unhex(std::string(text));
}

std::string printable(std::string_view text) {
    std::string shown;
    for (const char one : without_tokens(text.substr(0, kPrintableBytesMax)))
        shown += one >= 0x20 && one < 0x7f ? std::string{one} : "\\x" + hex_of_bytes({&one, 1});
    return text.size() > kPrintableBytesMax ? shown + "..." : shown;
}

std::string_view take_until(std::string_view separators, std::string_view& text) {
    const auto part = text.substr(0, separators.size() == 1 ? text.find(separators) : text.find_first_of(separators));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    return part;
}

std::string_view trimmed(std::string_view text, std::string_view blanks) {
    const auto first = text.find_first_not_of(blanks);
    return first == text.npos ? std::string_view() : text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

std::string lowered(std::string_view text) {
    std::string lower(text);
    std::ranges::transform(lower, lower.begin(), to_lower);
    return lower;
}

bool equal_but_for_case(std::string_view one, std::string_view other) {
    return std::ranges::equal(one, other, {}, to_lower, to_lower);
}

}  // namespace zabd
