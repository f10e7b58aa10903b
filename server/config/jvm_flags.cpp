#include "server/config/jvm_flags.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::array kFiles{"zookeeper-env.sh", "java.env", "environment"};   // in ZooKeeper's order
constexpr std::array kVariables{"SERVER_JVMFLAGS", "JVMFLAGS", "JAVA_OPTS"};  // in the JVM's order

using Flags = std::vector<JvmFlag>;
using Variables = std::map<std::string, Flags, std::less<>>;

/// Splits a shell script into words, and removes quotes and comments.
class Words {
public:
    struct Word {
        std::string text;
        std::size_t line = 0;  // of its first character, from 1
    };

    explicit Words(std::string_view script) : rest_(script) {}

    std::optional<Word> next() {
        skip_blanks();
        if (rest_.empty()) return std::nullopt;
        Word word{.text = {}, .line = line_};
        while (!rest_.empty() && !ends_word(rest_.front())) append_part(word.text);
        return word;
    }

private:
    static bool ends_word(char c) { return std::isspace(static_cast<unsigned char>(c)) != 0 || c == ';' || c == '&'; }

    void skip_blanks() {
        while (!rest_.empty() && (ends_word(rest_.front()) || rest_.front() == '#')) {
            if (rest_.front() == '#') {
                rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
            } else {
                take();
            }
        }
    }
    char take() {
        const char c = rest_.front();
        rest_.remove_prefix(1);
        line_ += c == '\n';
        return c;
    }
    /// Handles the character after a backslash. A newline there joins two lines.
    void append_escaped(std::string& text) {
        if (rest_.empty()) return;
        if (const char c = take(); c != '\n') text.push_back(c);
    }
    void append_part(std::string& text) {
        const char quote = take();
        if (quote == '\\') return append_escaped(text);
        if (quote != '"' && quote != '\'') return text.push_back(quote);
        while (!rest_.empty()) {
            const char c = take();
            if (c == quote) return;
            if (c == '\\' && quote == '"') {
                append_escaped(text);
            } else {
                text.push_back(c);
            }
        }
    }

    std::string_view rest_;
    std::size_t line_ = 1;
};

/// The name in $NAME, ${NAME} or ${NAME:-...}; empty for other text.
std::string_view variable_in(std::string_view text) {
    if (!text.starts_with('$')) return {};
    text.remove_prefix(text.starts_with("${") ? 2 : 1);
    return text.substr(0, text.find_first_of(":-}"));
}

Flags flags_in(std::string_view value, const std::string& place, const Variables& variables) {
    Flags flags;
    std::istringstream items{std::string(value)};
    for (std::string item; items >> item;) {
        if (const auto known = variables.find(variable_in(item)); known != variables.end()) {
            flags.insert(flags.end(), known->second.begin(), known->second.end());
        } else if (item.starts_with('-')) {
            flags.push_back({.text = item, .place = place});
        }
    }
    return flags;
}

void read_script(const std::filesystem::path& file, Variables& variables) {
    std::ifstream stream{file};
    std::ostringstream script;
    if (!stream || !(script << stream.rdbuf())) return;
    const auto text = script.str();
    Words words{text};
    while (const auto word = words.next()) {
        const auto equals = word->text.find('=');
        if (equals == std::string::npos) continue;
        const bool appends = equals > 0 && word->text[equals - 1] == '+';
        const auto variable = variables.find(std::string_view(word->text).substr(0, equals - (appends ? 1 : 0)));
        if (variable == variables.end()) continue;
        const auto place = fmt::format("{}:{}", file.filename().string(), word->line);
        auto flags = flags_in(std::string_view(word->text).substr(equals + 1), place, variables);
        if (appends) flags.insert(flags.begin(), variable->second.begin(), variable->second.end());
        variable->second = std::move(flags);
    }
}

}  // namespace

std::vector<JvmFlag> read_jvm_flags(const std::filesystem::path& directory, const GetEnvironment& environment) {
    Variables variables;
    for (const auto* name : kVariables) {
        const auto* value = std::string_view(name) == "JAVA_OPTS" ? nullptr : environment(name);
        variables[name] = value == nullptr ? Flags() : flags_in(value, name, {});
    }
    const bool sourced = environment("ZABD_SCRIPTS_ARE_SOURCED") != nullptr;
    for (const std::string_view file : kFiles)
        if (!sourced || file == "environment") read_script(directory / file, variables);
    Flags all;
    for (const auto* name : kVariables) all.insert(all.end(), variables[name].begin(), variables[name].end());
    return all;
}

}  // namespace zabd::server
