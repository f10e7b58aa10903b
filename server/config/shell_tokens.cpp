#include "server/config/shell_tokens.hpp"

#include "base/text.hpp"

#include <algorithm>
#include <cctype>
#include <utility>

namespace zabd::server {
namespace {

/// Remembers its first failure, and is at the end from then on.
class ShellLexer {
public:
    explicit ShellLexer(std::string_view script) : rest_(script) {}

    [[nodiscard]] const std::string& failure() const { return failure_; }

    std::optional<ShellToken> next() {
        while (skip_blanks(), !rest_.empty()) {
            ShellToken token{.line = line_};
            if (depth_ == 0 && (rest_.starts_with("<(") || rest_.starts_with(">("))) {
                fail(line_, "it has a command in place of a file");
            } else if (rest_.starts_with("&>") || rest_.front() == '<' || rest_.front() == '>') {
                skip_redirection();
            } else {
                token.op = take_operator();
                if (token.op.empty()) token.parts = word();
                if (token.literal() != "[[") return token;
                skip_test();
            }
        }
        return std::nullopt;
    }

private:
    using Parts = std::vector<ShellPart>;
    using enum ShellPart::Kind;

    static constexpr std::string_view kBlanks = " \t\r";
    static constexpr std::string_view kEndsOfWords = " \t\r\n;&|()<>";
    static constexpr int kDepthMax = 20;  // of expansions within expansions

    void fail(std::size_t line, const std::string& why) {
        if (failure_.empty()) failure_ = std::to_string(line) + ": " + why;
        rest_ = {};
    }
    char take() {
        const char c = rest_.front();
        rest_.remove_prefix(1);
        line_ += c == '\n' ? 1 : 0;
        return c;
    }
    bool skip(std::string_view text) {
        if (!rest_.starts_with(text)) return false;
        for (std::size_t i = 0; i < text.size(); ++i) take();
        return true;
    }
    void skip_any_of(std::string_view characters) {
        while (!rest_.empty() && characters.contains(rest_.front())) take();
    }
    void skip_blanks() {
        skip_any_of(kBlanks);
        while (skip("\\\n") || skip("\\\r\n")) skip_any_of(kBlanks);
        if (rest_.starts_with('#')) rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
    }

    // --- between words ---

    std::string take_operator() {
        if (skip("\n")) return ";";
        if (depth_ == 0 && rest_.starts_with("((")) {
            fail(line_, "it has arithmetic");
            return ";";
        }
        if (skip("(")) {
            skip_any_of(kBlanks);
            return skip(")") ? "()" : "(";
        }
        for (const auto* op : {"&&", "||", ";", "|", "&", ")"})
            if (skip(op)) return op;
        return {};
    }
    void skip_redirection() {
        if (rest_.starts_with("<<") && !rest_.starts_with("<<<") && depth_ == 0)
            return fail(line_, "it has a here-document");
        skip_any_of("<>&|");
        skip_any_of(kBlanks);
        word();
    }
    void skip_test() {
        const auto line = line_;
        while (skip_any_of(kEndsOfWords), !rest_.empty())
            if (ShellToken{.parts = word()}.literal() == "]]") return;
        fail(line, "[[ is not closed");
    }
    /// Up to the parenthesis that ends $(.
    void skip_command() {
        const auto line = line_;
        int open = 1;
        while (const auto token = next()) {
            open += token->op == "(" ? 1 : token->op == ")" ? -1 : 0;
            if (open == 0) return;
        }
        fail(line, "$( is not closed");
    }

    // --- within words ---

    static void add_text(Parts& parts, std::string_view text) {
        if (parts.empty() || parts.back().kind != kText) parts.emplace_back();
        parts.back().text += text;
    }
    static void add_character(Parts& parts, char c) { add_text(parts, std::string_view(&c, 1)); }

    Parts word() {
        Parts parts;
        while (!rest_.empty() && !kEndsOfWords.contains(rest_.front())) add_part(parts, false);
        return parts;
    }
    /// `quoted`: between double quotes.
    void add_part(Parts& parts, bool quoted) {
        if (skip("\\\n") || skip("\\\r\n")) return;
        const auto before = rest_;
        add_part_of_any_kind(parts, quoted);
        const bool expands = before.starts_with('$') || before.starts_with('`');
        if (expands && !parts.empty() && parts.back().kind != kText)
            parts.back().source = before.substr(0, before.size() - rest_.size());
    }
    void add_part_of_any_kind(Parts& parts, bool quoted) {
        const bool value_begins = parts.empty() || (parts.back().kind == kText && parts.back().text.ends_with('='));
        const char c = take();
        if (c == '\\' && !rest_.empty() && (!quoted || std::string_view("$`\"\\").contains(rest_.front())))
            return add_character(parts, take());
        if (c == '$') return add_expansion(parts, quoted);
        if (c == '`') {
            take_escaped_until('`');
            return parts.push_back({kComputed});
        }
        if (c == '"') return add_until('"', parts, true);
        if (c == '\'' && !quoted) return add_single_quoted(parts);
        if (c == '~' && !quoted && value_begins) return parts.push_back({kComputed});
        add_character(parts, c);
    }
    void add_until(char end, Parts& parts, bool quoted) {
        const auto line = line_;
        while (!rest_.empty() && rest_.front() != end) add_part(parts, quoted);
        if (!skip(std::string_view(&end, 1))) fail(line, end == '}' ? "${ is not closed" : "a quote is not closed");
    }
    void add_single_quoted(Parts& parts) {
        const auto end = rest_.find('\'');
        if (end == rest_.npos) return fail(line_, "a quote is not closed");
        add_text(parts, rest_.substr(0, end));
        skip(rest_.substr(0, end + 1));
    }
    void take_escaped_until(char end) {
        const auto line = line_;
        while (!rest_.empty() && rest_.front() != end)
            if (take() == '\\' && !rest_.empty()) take();
        if (!skip(std::string_view(&end, 1))) fail(line, "a quote is not closed");
    }
    std::string take_name() {
        std::string name(leading_name(rest_));
        rest_.remove_prefix(name.size());
        return name;
    }
    /// After the $.
    void add_expansion(Parts& parts, bool quoted) {
        if (auto name = take_name(); !name.empty()) return parts.push_back({kVariable, std::move(name)});
        if (depth_ == kDepthMax) return fail(line_, "its expansions are nested too deeply");
        ++depth_;
        if (skip("{")) {
            parts.push_back(braced(quoted));
        } else if (skip("(")) {
            skip_command();
            parts.push_back({kComputed});
        } else if (!quoted && skip("'")) {
            take_escaped_until('\'');
            parts.push_back({kComputed});
        } else if (!rest_.empty() && std::string_view("0123456789@*#?$!-[").contains(rest_.front())) {
            take();
            parts.push_back({kComputed});
        } else {
            add_character(parts, '$');
        }
        --depth_;
    }
    ShellPart braced(bool quoted) {
        ShellPart part{.kind = kComputed, .text = take_name()};
        if (!part.text.empty()) {
            if (skip("}")) {
                part.kind = kVariable;
                return part;
            }
            if (skip("-"))
                part.kind = kDefaultIfUnset;
            else if (skip(":-"))
                part.kind = kDefaultIfEmpty;
            else if (skip("=") || skip(":="))
                part.kind = kAssigningDefault;
        }
        add_until('}', part.otherwise, quoted);
        return part;
    }

    std::string_view rest_;
    std::size_t line_ = 1;
    int depth_ = 0;
    std::string failure_;
};

}  // namespace

std::optional<std::string_view> ShellToken::literal() const {
    if (parts.size() != 1 || parts.front().kind != ShellPart::Kind::kText) return std::nullopt;
    return parts.front().text;
}

Result<std::vector<ShellToken>> shell_tokens(std::string_view script) {
    ShellLexer lexer(without_byte_order_mark(script));
    std::vector<ShellToken> tokens;
    while (auto token = lexer.next()) tokens.push_back(std::move(*token));
    if (!lexer.failure().empty()) return failure(ErrorKind::kBadConfig, lexer.failure());
    tokens.push_back({.op = ";", .line = tokens.empty() ? 1 : tokens.back().line});
    return tokens;
}

std::string_view leading_name(std::string_view text) {
    const auto ends = [](unsigned char c) { return std::isalnum(c) == 0 && c != '_'; };
    const bool number = !text.empty() && std::isdigit(static_cast<unsigned char>(text.front())) != 0;
    return number ? std::string_view() : std::string_view(text.begin(), std::ranges::find_if(text, ends));
}

}  // namespace zabd::server
