#include "programs/zabctl/shell/shell_words.hpp"

#include <boost/algorithm/string/predicate.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace zabd::zabctl {
namespace {

constexpr auto kNowhere = std::string_view::npos;
constexpr std::string_view kBlanks = " \t\r\n";
constexpr std::string_view kQuotes = "'\"";
constexpr std::string_view kEscaped = " \t\"'\\;";
constexpr std::string_view kBeforeQuotes = "=/:,";
constexpr std::array<std::string_view, 4> kOperations{"create", "set", "delete", "check"};

bool one_of(std::string_view characters, char character) { return characters.find(character) != kNowhere; }

/// Offset of the quote that closes the one at `at`.
std::size_t closing_quote(std::string_view text, std::size_t at) {
    const char quote = text[at];
    while (++at < text.size()) {
        if (text[at] == quote) return at;
        if (text[at] == '\\' && quote == '"') ++at;
    }
    return kNowhere;
}

/// Offset of the bracket that closes the one at `at`, on the same line. Ignores brackets in "strings".
std::size_t closing_bracket(std::string_view text, std::size_t at) {
    std::string awaited;
    for (; at < text.size() && text[at] != '\n'; ++at) {
        const char character = text[at];
        if (character == '"') {
            at = closing_quote(text, at);
            if (at == kNowhere) break;
        } else if (character == '{' || character == '[') {
            awaited += character == '{' ? '}' : ']';
        } else if (character == '}' || character == ']') {
            if (character != awaited.back()) break;
            awaited.pop_back();
            if (awaited.empty()) return at;
        }
    }
    return kNowhere;
}

/// Reads the words of a text one after the other.
class WordReader {
public:
    /// `separators`: the characters that separate operations: none, ";" or ";\n".
    explicit WordReader(std::string_view text, std::string_view separators = {})
        : text_(text), separators_(separators) {}

    /// False at the end of the text.
    bool skip_blanks() {
        while (at_ < text_.size() && one_of(kBlanks, next()) && !separates(at_)) ++at_;
        return at_ < text_.size();
    }
    void skip_line() { at_ = std::min(text_.find('\n', at_), text_.size()); }
    /// Skips one separator; false if there is none here.
    bool skip_separator() {
        const bool there = separates(at_);
        at_ += there ? 1 : 0;
        return there;
    }
    std::string read() { return one_of(kQuotes, next()) ? read_quoted() : read_unquoted(); }

    [[nodiscard]] std::size_t at() const { return at_; }
    [[nodiscard]] char next() const { return text_[at_]; }
    [[nodiscard]] std::string_view rest() const { return text_.substr(at_); }
    [[nodiscard]] bool open_quote() const { return open_quote_; }

private:
    [[nodiscard]] bool ends_word(std::size_t at) const {
        return at >= text_.size() || one_of(kBlanks, text_[at]) || separates(at);
    }

    [[nodiscard]] bool separates(std::size_t at) const {
        if (at >= text_.size() || !one_of(separators_, text_[at])) return false;
        if (text_[at] == '\n') return true;
        const auto rest = text_.substr(at + 1);
        return rest.empty() || rest.front() == ';' || one_of(kBlanks, rest.front()) || names_operation(rest);
    }

    static bool names_operation(std::string_view text) {
        return std::ranges::any_of(kOperations, [&](std::string_view name) {
            return text.starts_with(name) && text.size() > name.size() && one_of(kBlanks, text[name.size()]);
        });
    }

    /// Whether the next character is a backslash that makes a blank or a separator part of an unquoted word.
    [[nodiscard]] bool escapes_unquoted() const {
        return next() == '\\' && at_ + 1 < text_.size() && (one_of(" \t", text_[at_ + 1]) || separates(at_ + 1));
    }

    std::string read_unquoted() {
        const auto begin = at_;
        std::string word;
        const auto take_up_to = [&](std::size_t last) {
            word += text_.substr(at_, last + 1 - at_);
            at_ = last + 1;
        };
        if (next() == '{' || next() == '[') {
            const auto end = closing_bracket(text_, at_);
            if (end != kNowhere) take_up_to(end);
        }
        while (!ends_word(at_)) {
            if (escapes_unquoted()) ++at_;
            const bool opens = at_ > begin && one_of(kQuotes, next()) && one_of(kBeforeQuotes, text_[at_ - 1]);
            const auto end = opens ? closing_quote(text_, at_) : kNowhere;
            if (end == kNowhere) {
                take_up_to(at_);
            } else if (text_.substr(at_, end - at_).find_first_of(kBlanks) == kNowhere) {
                take_up_to(end);
            } else {
                at_ = begin;
                return read_quoted();
            }
        }
        return word;
    }

    std::string read_quoted() {
        std::string word;
        char quote = 0;
        for (; at_ < text_.size() && (quote != 0 || !ends_word(at_)); ++at_) {
            const char character = text_[at_];
            const bool escapes = character == '\\' && quote != '\'' && at_ + 1 < text_.size();
            if (escapes && one_of(kEscaped, text_[at_ + 1])) {
                word += text_[++at_];
            } else if (quote == 0 && one_of(kQuotes, character)) {
                quote = character;
            } else if (character == quote) {
                quote = 0;
            } else {
                word += character;
            }
        }
        open_quote_ = quote != 0;
        return word;
    }

    std::string_view text_;
    std::string_view separators_;
    std::size_t at_ = 0;
    bool open_quote_ = false;
};

/// Whether the next word begins the operations of a `multi`: so far there is only `multi`, maybe with --json.
bool begins_multi(const std::vector<std::string>& words) {
    const auto name = std::ranges::find_if(words, [](const auto& word) { return !word.starts_with('-'); });
    return name != words.end() && boost::algorithm::iequals(*name, "multi") &&
           std::all_of(name + 1, words.end(), [](const auto& word) { return word == "--json"; });
}

Words split(std::string_view line, bool keep_operations) {
    WordReader reader(line);
    Words result;
    result.last_at = line.size();
    while (reader.skip_blanks()) {
        const auto begin = reader.at();
        if (keep_operations && reader.next() != '-' && begins_multi(result.words)) {
            result.words.emplace_back(reader.rest());
            break;
        }
        result.words.push_back(reader.read());
        if (reader.at() == line.size()) result.last_at = begin;
    }
    result.open_quote = reader.open_quote();
    return result;
}

}  // namespace

Words split_words(std::string_view line) { return split(line, false); }

Words split_command(std::string_view line) { return split(line, true); }

Operations split_operations(std::string_view text, LineEnd line_end) {
    WordReader reader(text, line_end == LineEnd::kSeparator ? ";\n" : ";");
    Operations result;
    std::vector<std::string> operation;
    std::size_t line = 1;
    std::size_t counted = 0;  // the bytes whose line ends are in `line`
    const auto end_operation = [&] {
        if (!operation.empty()) result.operations.push_back(std::exchange(operation, {}));
    };
    while (reader.skip_blanks()) {
        if (reader.skip_separator()) {
            end_operation();
        } else if (operation.empty() && reader.next() == '#') {
            reader.skip_line();
        } else {
            for (; counted < reader.at(); ++counted) line += text[counted] == '\n' ? 1 : 0;
            if (operation.empty()) result.lines.push_back(line);
            operation.push_back(reader.read());
        }
    }
    end_operation();
    result.open_quote = reader.open_quote();
    return result;
}

}  // namespace zabd::zabctl
