#include "config/name_rules.hpp"

#include "base/text.hpp"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::config {
namespace {

constexpr std::size_t kGroups = 10;  // $0 to $9

/// `form` with each $N replaced. nullopt: there is no such value, or a $ without one digit.
std::optional<std::string> filled_in(std::string_view form, const std::vector<std::string>& values, bool has_escapes) {
    const auto digit_at = [&](std::size_t at) {
        return at < form.size() && std::isdigit(static_cast<unsigned char>(form[at])) != 0;
    };
    std::string text;
    for (std::size_t at = 0; at < form.size(); ++at) {
        if (form[at] == '$') {
            const auto number = digit_at(++at) ? static_cast<std::size_t>(form[at] - '0') : values.size();
            if (number >= values.size() || (!has_escapes && digit_at(at + 1))) return std::nullopt;
            text += values[number];
        } else {
            if (has_escapes && form[at] == '\\') ++at;
            if (at == form.size()) return std::nullopt;
            text += form[at];
        }
    }
    return text;
}

struct NameRule {
    bool is_default = false;
    std::size_t components = 0;
    std::string form{};
    std::shared_ptr<const RE2> match{};  // null: everything
    std::shared_ptr<const RE2> from{};   // null: no substitution
    std::string to{};
    bool everywhere = false;

    /// nullopt: the rule does not apply.
    [[nodiscard]] std::optional<std::string> apply(const sasl::Principal& principal, bool in_default_realm) const {
        if (is_default) return in_default_realm ? std::optional(principal.name) : std::nullopt;
        std::vector values{principal.realm, principal.name};
        if (!principal.host.empty()) values.push_back(principal.host);
        if (values.size() != components + 1) return std::nullopt;
        auto text = filled_in(form, values, false).value();
        if (match && !RE2::FullMatch(text, *match)) return std::nullopt;
        return from ? substituted(text) : text;
    }

    /// Not RE2::GlobalReplace(), which passes over an empty match at the end of another one. Java replaces it.
    [[nodiscard]] std::string substituted(const std::string& text) const {
        std::string result;
        std::array<re2::StringPiece, kGroups> groups;
        const int count = std::min(from->NumberOfCapturingGroups() + 1, static_cast<int>(kGroups));
        std::size_t copied = 0;
        for (std::size_t at = 0; at <= text.size() && (at == 0 || everywhere);) {
            if (!from->Match(text, at, text.size(), RE2::UNANCHORED, groups.data(), count)) break;
            std::vector<std::string> values(static_cast<std::size_t>(count));
            for (std::size_t i = 0; i < values.size(); ++i) values[i].assign(groups[i].begin(), groups[i].end());
            const auto begin = static_cast<std::size_t>(groups[0].data() - text.data());
            result += text.substr(copied, begin - copied) + filled_in(to, values, true).value();
            copied = begin + groups[0].size();
            at = copied + (groups[0].empty() ? 1 : 0);
        }
        return result + text.substr(copied);
    }
};

/// Null: it cannot be used.
std::shared_ptr<const RE2> pattern_of(const std::string& text) {
    bool in_class = false;  // Java has classes within classes
    for (std::size_t at = 0; at < text.size(); at += text[at] == '\\' ? 2 : 1) {
        if (in_class && (text[at] == '[' || text.substr(at, 2) == "&&")) return nullptr;
        if (text[at] == '[' || text[at] == ']') in_class = text[at] == '[';
    }
    auto pattern = std::make_shared<const RE2>(text, RE2::Quiet);
    return pattern->ok() ? pattern : nullptr;
}

/// Takes a rule from the front of `rest`.
Result<NameRule> consume_name_rule(re2::StringPiece& rest) {
    const auto refuse = [shown = printable(std::string_view(rest.data(), rest.size()))](std::string_view why) {
        return failure(ErrorKind::kBadConfig, fmt::format("has {}: {}", why, shown));
    };
    if (RE2::Consume(&rest, R"(DEFAULT\s*)")) return NameRule{.is_default = true};
    NameRule rule;
    if (!RE2::Consume(&rest, R"(RULE:\[(\d):([^\]]*)\])", &rule.components, &rule.form))
        return refuse("a rule that is neither DEFAULT nor of the form RULE:[1:$1@$0](pattern)s/from/to/g");
    if (!filled_in(rule.form, std::vector<std::string>(rule.components + 1), false))
        return refuse("a $ that names no part of the principal");
    constexpr const char* kBadPattern = "a pattern that is wrong, or needs look-around or another specialty of Java";
    std::string pattern, repeats;
    if (RE2::Consume(&rest, R"(\(([^)]*)\))", &pattern)) {
        rule.match = pattern_of(pattern);
        if (!rule.match) return refuse(kBadPattern);
    }
    if (RE2::Consume(&rest, "s/([^/]*)/([^/]*)/(g?)", &pattern, &rule.to, &repeats)) {
        rule.from = pattern_of(pattern);
        rule.everywhere = !repeats.empty();
        if (!rule.from) return refuse(kBadPattern);
        const auto groups = static_cast<std::size_t>(rule.from->NumberOfCapturingGroups()) + 1;
        if (groups > kGroups || !filled_in(rule.to, std::vector<std::string>(groups), true))
            return refuse("a $ that names no group of the pattern, or more than nine groups");
    }
    RE2::Consume(&rest, R"(\s*)");
    return rule;
}

}  // namespace

Result<sasl::ShortName> parse_name_rules(std::string_view text) {
    text = trimmed(text, " \t\r\n");
    std::vector<NameRule> rules;
    for (re2::StringPiece rest(text.data(), text.size()); !rest.empty();) {
        auto rule = ZABD_TRY(consume_name_rule(rest));
        rules.push_back(std::move(rule));
    }
    return [rules = std::move(rules)](const sasl::Principal& principal, bool in_default_realm) {
        std::optional<std::string> name;
        for (const auto& rule : rules)
            if (!name) name = rule.apply(principal, in_default_realm);
        return name && name->find_first_of("/@") == name->npos ? name : std::nullopt;
    };
}

}  // namespace zabd::config
