#include "config/checks/mistakes.hpp"

#include "base/properties.hpp"
#include "storage/layout.hpp"

#include <re2/re2.h>

#include <cctype>
#include <cstdlib>
#include <utility>

namespace zabd::config {
namespace {

std::string_view without_quotes(std::string_view value) {
    constexpr std::pair<std::string_view, std::string_view> kQuotes[] = {
        {"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\u2018", "\u2019"}};
    for (const auto& [open, close] : kQuotes)
        if (value.starts_with(open) && value.find(close, open.size()) == value.size() - close.size())
            return value.substr(open.size(), value.size() - open.size() - close.size());
    return value;
}

bool has_variable(std::string_view value) {
    for (auto at = value.find('$'); at != value.npos && at + 1 < value.size(); at = value.find('$', at + 1))
        if (const unsigned char next = value[at + 1]; std::isalpha(next) != 0 || next == '{' || next == '(')
            return true;
    return value.contains("{{");
}

}  // namespace

std::string likely_mistake(std::string_view value, bool secret) {
    if (without_quotes(value) != value) return "The quotes are part of the value: remove them";
    const bool is_placeholder = (value.starts_with("${") || value.starts_with("{{")) && value.ends_with('}');
    if (secret ? is_placeholder : has_variable(value)) return "Variables are not expanded here: write the value itself";
    if (secret) return {};
    if (value.starts_with('~')) return "A ~ is not expanded here: write the absolute path";
    for (const auto* invisible : {"\u00a0", "\u200b", "\ufeff"})
        if (value.contains(invisible)) return "It has an invisible character, such as a no-break space: type it again";
    return {};
}

bool has_placeholder(std::string_view value, bool secret) {
    // Never destroyed, because a thread may still read a token file while the process exits.
    const auto pattern = [](const char* text) { return new RE2(text, RE2::Latin1); };
    static const auto* const kWhole = pattern(R"((?:^|:)(?:[$#%]\{.*\}|\$\(.*\)|\{\{.*|<%.*|<[A-Za-z][\w -]+>)"
                                              R"(|%[A-Z_]{3,}%|@[A-Z_]{3,}@|__[A-Z_]{3,}__)"
                                              R"(|\$[A-Z]+(?:_[A-Z0-9]+)*[0-9]?|\$[a-z]+(?:_[a-z0-9]+)+)"
                                              R"(|\$(?:token|pass|password|secret))$)");
    static const auto* const kPart = pattern(R"(\$\{[A-Za-z_][\w.]{2,}(?::[^}]*)?\}|\$\([A-Z_]{3,}\))"
                                             R"(|\{\{ *[\w.]{3,}[^}]*\}\})");
    static const auto* const kInPlainText = pattern(R"(\$[{(]|\{\{|(?:^|\W)\$[A-Za-z_])");
    const std::string text(without_quotes(value));
    if (RE2::PartialMatch(text, *kWhole) || RE2::PartialMatch(text, *kPart)) return true;
    std::error_code ignored;
    return !secret && RE2::PartialMatch(text, *kInPlainText) && !std::filesystem::exists(text, ignored);
}

std::optional<std::filesystem::path> data_directory_meant(std::string_view written) {
    std::string meant(without_quotes(without_trailing_comment(written)));
    if (const char* home = std::getenv("HOME"))
        for (const std::string_view name : {"~/", "$HOME/", "${HOME}/"})
            if (meant.starts_with(name)) meant.replace(0, name.size() - 1, home);
    std::error_code ignored;
    if (std::filesystem::exists(written, ignored)) return std::nullopt;
    for (const auto& files : {storage::Layout(meant).home(), std::filesystem::path(meant) / "version-2"})
        if (std::filesystem::is_directory(files, ignored)) return meant;
    return std::nullopt;
}

}  // namespace zabd::config
