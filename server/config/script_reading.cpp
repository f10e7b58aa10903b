#include "server/config/script_reading.hpp"

#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "server/config/shell_tokens.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::server {
namespace {

constexpr std::size_t kScriptBytesMax = 1 << 20;
constexpr int kSourcedFilesMax = 50;

using ShellCommand = std::span<const ShellToken>;

bool is_one_of(const ShellToken& word, std::initializer_list<std::string_view> texts) {
    return std::ranges::find(texts, word.literal()) != texts.end();
}

struct Assignment {
    std::string name;
    bool appends = false;
    std::vector<ShellPart> value;
};

std::optional<Assignment> assignment_in(const ShellToken& word) {
    if (word.parts.empty() || word.parts.front().kind != ShellPart::Kind::kText) return std::nullopt;
    const std::string_view text = word.parts.front().text;
    const auto name = leading_name(text);
    const bool appends = text.substr(name.size()).starts_with("+=");
    if (name.empty() || !(appends || text.substr(name.size()).starts_with('='))) return std::nullopt;
    Assignment assignment{std::string(name), appends, word.parts};
    assignment.value.front().text.erase(0, name.size() + (appends ? 2 : 1));
    return assignment;
}

bool mentions_any(std::span<const ShellPart> parts, const std::set<std::string>& variables) {
    return std::ranges::any_of(parts, [&](const ShellPart& part) {
        return part.kind != ShellPart::Kind::kText &&
               (variables.contains(part.text) || mentions_any(part.otherwise, variables));
    });
}

/// Where a script is within its compound commands, and so how often the next command runs.
class Nesting {
public:
    explicit Nesting(Runs outermost) : outermost_(outermost) {}

    [[nodiscard]] Runs runs() const {
        return std::max({outermost_, open_.empty() ? Runs::kOnce : open_.back().runs,
                         chained_ ? Runs::kConditionally : Runs::kOnce});
    }
    [[nodiscard]] bool is_closed() const { return open_.empty(); }
    [[nodiscard]] bool is_within(std::string_view end) const { return !open_.empty() && open_.back().end == end; }

    /// Begins a command that the word `end` will close.
    void open(std::string_view end, Runs inside) {
        if (std::exchange(function_follows_, false)) inside = Runs::kAtAnyTime;
        open_.push_back({end, std::max(inside, runs())});
    }
    /// False: no such command is open.
    [[nodiscard]] bool close(std::string_view end) {
        if (!is_within(end)) return false;
        open_.pop_back();
        return true;
    }
    void expect_function() { function_follows_ = true; }
    /// Whether the next command depends on the last one, or runs in a shell of its own.
    void set_chained(bool chained) { chained_ = chained; }
    void may_have_returned() { outermost_ = std::max(outermost_, Runs::kConditionally); }

private:
    struct Open {
        std::string_view end;
        Runs runs;
    };
    Runs outermost_;
    std::vector<Open> open_;
    bool chained_ = false;
    bool function_follows_ = false;
};

/// Analyzes one file. Each file that it sources gets its own analyzer, and counts in `files_sourced`.
class ScriptAnalyzer {
public:
    ScriptAnalyzer(ScriptVariables& variables, const ReadScript& read, int& files_sourced,
                   const std::filesystem::path& file, Runs runs)
        : variables_(variables),
          read_(read),
          files_sourced_(files_sourced),
          name_(printable(file.filename().string())),
          nesting_(runs) {}

    Result<void> analyze(std::string_view script) {
        const auto tokens = shell_tokens(script);
        if (!tokens) return failure(ErrorKind::kBadConfig, name_ + ':' + tokens.error().where);
        auto first = tokens->begin();
        for (auto token = first; token != tokens->end(); ++token) {
            if (token->op.empty()) continue;
            line_ = first->line;
            ZABD_TRY(end_command({first, token}, token->op));
            first = std::next(token);
        }
        return nesting_.is_closed() ? Result<void>() : refuse("a compound command is not closed");
    }

private:
    [[nodiscard]] std::string place() const { return fmt::format("{}:{}", name_, line_); }
    [[nodiscard]] std::unexpected<Error> refuse(const std::string& why) const {
        return failure(ErrorKind::kBadConfig, place() + ": " + why);
    }

    Result<void> end_command(ShellCommand words, std::string_view op) {
        const bool empty = words.empty();
        if (!take_keywords(words)) return refuse("it closes a compound command that is not open");
        if (op == ")" && nesting_.is_within("esac")) return {};  // a pattern
        auto runs = nesting_.runs();
        if (op == "|" || op == "&") runs = std::max(runs, Runs::kConditionally);
        if (op.starts_with('(') && !words.empty()) {
            runs = Runs::kAtAnyTime;  // an array
            if (!assignment_in(words.back())) {
                if (op != "()" || words.size() != 1) return refuse("it has a ( that is not understood");
                words = {};
                nesting_.expect_function();
            }
        }
        ZABD_TRY(run(words, runs));
        if (op == "(") nesting_.open(")", Runs::kConditionally);
        if (op == ")" && !nesting_.close(")")) return refuse("it closes a compound command that is not open");
        if (!empty || op != ";") nesting_.set_chained(op == "&&" || op == "||" || op == "|");
        return {};
    }

    /// Leaves the simple command in `words`.
    bool take_keywords(ShellCommand& words) {
        for (; !words.empty(); words = words.subspan(1)) {
            const auto& word = words.front();
            if (is_one_of(word, {"if", "{"})) {
                nesting_.open(word.literal() == "if" ? "fi" : "}", Runs::kConditionally);
            } else if (is_one_of(word, {"while", "until"})) {
                nesting_.open("done", Runs::kAtAnyTime);
            } else if (is_one_of(word, {"for", "select"}) && words.size() > 1) {
                nesting_.open("done", Runs::kAtAnyTime);
                variables_.unset(std::string(words[1].literal().value_or("")), Runs::kAtAnyTime, place());
                words = words.size() > 2 && words[2].literal() == "do" ? words.subspan(1) : words.last(1);
            } else if (word.literal() == "case") {
                nesting_.open("esac", Runs::kConditionally);
                words = words.last(1);
            } else if (word.literal() == "function" && words.size() > 1) {
                nesting_.expect_function();
                words = words.subspan(1);
            } else if (is_one_of(word, {"fi", "done", "esac", "}"})) {
                if (!nesting_.close(*word.literal())) return false;
            } else if (!is_one_of(word, {"then", "elif", "else", "do", "!", "time"})) {
                break;
            }
        }
        return true;
    }

    Result<void> run(ShellCommand words, Runs runs) {
        for (const auto& word : words) note_assigning_defaults(word.parts);
        const ShellCommand command(std::ranges::find_if_not(words, [](auto& word) { return !!assignment_in(word); }),
                                   words.end());
        // Before a command, an assignment usually holds for that command alone.
        for (const auto& word : words.first(words.size() - command.size()))
            assign(word, command.empty() ? runs : std::max(runs, Runs::kConditionally));
        if (command.empty()) return {};

        const auto& name = command.front();
        const auto arguments = command.subspan(1);
        if (is_one_of(name, {"export", "declare", "typeset", "readonly", "local"})) return declare(arguments, runs);
        if (is_one_of(name, {".", "source"})) return source(arguments, runs);
        if (name.literal() == "unset") return unset(arguments, runs);
        if (name.literal() == "return") nesting_.may_have_returned();
        if (!name.literal() || name.literal()->contains('=')) return refuse("it runs a command that is not known");
        return sets_variables(name, arguments) ? refuse(fmt::format("it runs {}", *name.literal())) : Result<void>();
    }

    static bool sets_variables(const ShellToken& name, ShellCommand arguments) {
        const bool with_v = !arguments.empty() && arguments.front().literal() == "-v";
        return is_one_of(name, {"eval", "exec", "trap", "alias", "builtin", "let", "read", "readarray", "mapfile",
                                "getopts", with_v ? "printf" : "command"});
    }

    void note_assigning_defaults(std::span<const ShellPart> parts) {
        for (const auto& part : parts) {
            if (part.kind == ShellPart::Kind::kAssigningDefault)
                variables_.assign(part.text, {&part, 1}, Runs::kOnce, place());
            note_assigning_defaults(part.otherwise);
        }
    }

    /// False: the word is no assignment.
    bool assign(const ShellToken& word, Runs runs) {
        const auto found = assignment_in(word);
        if (!found) return false;
        line_ = word.line;
        const auto set = found->appends ? &ScriptVariables::append : &ScriptVariables::assign;
        (variables_.*set)(found->name, found->value, runs, place());
        return true;
    }

    Result<void> declare(ShellCommand arguments, Runs runs) {
        std::set<std::string> assigned;
        for (const auto& word : arguments) {
            if (mentions_any(word.parts, assigned))  // bash expands all words before it assigns the first
                return refuse("it uses a variable in the command that sets it");
            if (const auto assignment = assignment_in(word)) assigned.insert(assignment->name);
            const auto text = word.literal().value_or("?");
            if (!assign(word, runs) && leading_name(text) != text && !is_one_of(word, {"-x", "-r", "-g"}))
                return refuse("it declares a variable in a way that is not known");
        }
        return {};
    }

    Result<void> unset(ShellCommand arguments, Runs runs) {
        for (const auto& word : arguments) {
            if (word.literal() == "-f") break;  // functions
            if (!word.literal()) return refuse("it unsets a variable that is not known");
            variables_.unset(std::string(*word.literal()), runs, place());
        }
        return {};
    }

    Result<void> source(ShellCommand arguments, Runs runs) {
        const auto file = arguments.empty() ? std::nullopt : variables_.text_of(arguments.front().parts);
        if (!file || !file->starts_with('/')) return refuse("it reads a file whose absolute path is not known");
        if (++files_sourced_ > kSourcedFilesMax) return refuse("it reads too many files");
        const auto script = read_(*file);
        if (!script) return refuse(script.error().where);
        if (*script) return ScriptAnalyzer(variables_, read_, files_sourced_, *file, runs).analyze(**script);
        return runs == Runs::kOnce ? refuse(printable(*file) + " does not exist") : Result<void>();
    }

    ScriptVariables& variables_;
    const ReadScript& read_;
    int& files_sourced_;
    const std::string name_;
    Nesting nesting_;
    std::size_t line_ = 1;
};

}  // namespace

Result<std::optional<std::string>> read_script_file(const std::filesystem::path& file) {
    const auto refuse = [&](const std::string& why) {
        return failure(ErrorKind::kBadConfig, printable(file.string()) + why);
    };
    std::error_code error;
    const auto status = std::filesystem::status(file, error);
    const bool absent = status.type() == std::filesystem::file_type::not_found;
    if (absent && std::filesystem::is_symlink(file, error)) return refuse(" is a link to a file that does not exist");
    if (absent || is_directory(status) || is_character_file(status)) return std::nullopt;
    if (!is_regular_file(status)) return refuse(" cannot be read by this user");
    if (std::filesystem::file_size(file, error) > kScriptBytesMax) return refuse(" has more than 1 MiB");
    auto text = read_text(file);
    if (!text) return refuse(" " + text.error().where);
    return *std::move(text);
}

Result<void> analyze_script(const std::filesystem::path& file, ScriptVariables& variables, const ReadScript& read) {
    const auto script = ZABD_TRY(read(file));
    int files_sourced = 0;
    return script ? ScriptAnalyzer(variables, read, files_sourced, file, Runs::kOnce).analyze(*script) : Result<void>();
}

}  // namespace zabd::server
