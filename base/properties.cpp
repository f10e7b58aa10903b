#include "base/properties.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "base/utf8.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd {
namespace {

constexpr std::string_view kBlanks = " \t\f";
constexpr std::size_t kUnicodeDigits = 4;

std::string_view without_leading_blanks(std::string_view text) {
    const auto start = text.find_first_not_of(kBlanks);
    return start == std::string_view::npos ? std::string_view() : text.substr(start);
}

bool continues(std::string_view line) {
    const auto last_other = line.find_last_not_of('\\');
    const auto backslashes = line.size() - (last_other == std::string_view::npos ? 0 : last_other + 1);
    return backslashes % 2 == 1;
}

/// Splits the text into physical lines, which end with \n, \r or \r\n.
class Lines {
public:
    explicit Lines(std::string_view text) : rest_(text) {}

    std::optional<std::string_view> next() {
        if (rest_.empty()) return std::nullopt;
        ++number_;
        const auto end = rest_.find_first_of("\r\n");
        const auto line = rest_.substr(0, end);
        if (end == std::string_view::npos) {
            rest_ = {};
        } else {
            rest_.remove_prefix(end + (rest_.substr(end).starts_with("\r\n") ? 2 : 1));
        }
        return line;
    }
    [[nodiscard]] std::size_t number() const { return number_; }

private:
    std::string_view rest_;
    std::size_t number_ = 0;
};

/// Joins continuation lines and removes leading blanks. Empty for comments and blank lines.
std::string logical_line(std::string_view first, Lines& lines) {
    auto line = without_leading_blanks(first);
    if (line.starts_with('#') || line.starts_with('!')) return {};
    std::string whole;
    while (continues(line)) {
        whole.append(line.substr(0, line.size() - 1));
        const auto next = lines.next();
        if (!next) return whole;
        line = without_leading_blanks(*next);
    }
    return whole.append(line);
}

/// Removes the characters of an escape, after its backslash, from `rest`. Returns false for an invalid \u escape.
bool unescape_one(std::string_view& rest, std::string& text) {
    static constexpr std::string_view kNames = "tnrf";
    static constexpr std::string_view kMeanings = "\t\n\r\f";
    if (rest.empty()) return true;
    const char escaped = rest.front();
    rest.remove_prefix(1);
    if (escaped == 'u') {
        const auto code = parse_number<unsigned>(rest.substr(0, kUnicodeDigits), 16);
        if (!code || rest.size() < kUnicodeDigits) return false;
        rest.remove_prefix(kUnicodeDigits);
        append_utf8(text, *code);
        return true;
    }
    const auto name = kNames.find(escaped);
    text.push_back(name == std::string_view::npos ? escaped : kMeanings[name]);
    return true;
}

/// Reads up to an unescaped character of `ends`, which stays in `rest`. Returns false for an invalid \u escape.
bool unescape(std::string_view& rest, std::string_view ends, std::string& text) {
    while (!rest.empty() && ends.find(rest.front()) == std::string_view::npos) {
        const char next = rest.front();
        rest.remove_prefix(1);
        if (next != '\\') {
            text.push_back(next);
        } else if (!unescape_one(rest, text)) {
            return false;
        }
    }
    return true;
}

bool parse_line(std::string_view line, Property& property) {
    if (!unescape(line, "=: \t\f", property.key)) return false;
    line = without_leading_blanks(line);
    if (line.starts_with('=') || line.starts_with(':')) line = without_leading_blanks(line.substr(1));
    if (!unescape(line, "", property.value)) return false;
    property.value.erase(property.value.find_last_not_of(" \t\f\r\n") + 1);
    return true;
}

}  // namespace

std::string replace_properties(std::string_view text, const std::set<std::size_t>& numbers, std::string_view lines) {
    std::string kept;
    bool continues_dropped = false;
    for (std::size_t number = 1; !text.empty(); ++number) {
        const auto end = std::min(text.find_first_of("\r\n"), text.size() - 1);
        const auto line = text.substr(0, end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
        text.remove_prefix(line.size());
        const bool dropped = continues_dropped || numbers.contains(number);
        continues_dropped = dropped && continues(trimmed(line, "\r\n"));
        kept += dropped ? std::exchange(lines, {}) : line;
    }
    if (!kept.empty() && !kept.ends_with('\n')) kept += '\n';
    if (continues(trimmed(kept, "\r\n")) && !kept.ends_with("\n\n")) kept += '\n';
    return kept.append(lines);
}

std::string property_value(std::string_view text) {
    std::string value;
    for (const char c : text) value += c == '\\' ? "\\\\" : c == '\n' ? "\\n" : c == '\r' ? "\\r" : std::string(1, c);
    return value;
}

std::string_view without_trailing_comment(std::string_view value) {
    for (auto at = value.find('#', 1); at != value.npos; at = value.find('#', at + 1)) {
        const bool after_blank = value[at - 1] == ' ' || value[at - 1] == '\t';
        const bool numbers = at + 1 < value.size() && value[at + 1] >= '0' && value[at + 1] <= '9';
        if (after_blank && !numbers) return value.substr(0, value.find_last_not_of(" \t", at - 1) + 1);
    }
    return value;
}

Result<std::vector<Property>> parse_properties(std::string_view text, const std::string& name) {
    std::vector<Property> properties;
    Lines lines{text};
    while (const auto first = lines.next()) {
        Property property{.key = {}, .value = {}, .line = lines.number()};
        const auto line = logical_line(*first, lines);
        if (line.empty()) continue;
        if (!parse_line(line, property)) {
            return failure(ErrorKind::kBadConfig, name + ":" + std::to_string(property.line) +
                                                      ": \\u must be followed by four hexadecimal digits");
        }
        properties.push_back(std::move(property));
    }
    return properties;
}

}  // namespace zabd
