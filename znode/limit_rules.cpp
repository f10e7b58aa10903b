#include "znode/limit_rules.hpp"

#include "base/number.hpp"
#include "base/properties.hpp"
#include "base/text.hpp"
#include "base/token_text.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace zabd::znode {

namespace {

constexpr std::uint64_t kLimitMax = 1'000'000'000'000;

constexpr std::array<std::string_view, 3> kTenantKinds{"address", "identity", "subtree"};  // by LimitRule::Of

auto bad_rule(std::string why) { return failure(ErrorKind::kBadConfig, std::move(why)); }

/// Removes and returns the first word of `text`, or "".
std::string_view pop_word(std::string_view& text) {
    text = trimmed(text);
    const auto word = text.substr(0, text.find_first_of(" \t"));
    text = trimmed(text.substr(word.size()));
    return word;
}

wire::AclList as_acl(const LimitRule& rule) { return {{wire::kRead, {"ip", rule.tenant}}}; }

Result<void> set_limit(LimitRule& rule, std::string_view word) {
    const auto name = word.substr(0, word.find('='));
    const auto* field = std::ranges::find(kLimitFields, name, &LimitField::name);
    if (field == kLimitFields.end() || name == word)
        return bad_rule("'" + printable(word) +
                        "' is none of requests=N, bytes=N, sessions=N, watches=N, ephemerals=N");
    if (rule.*field->value) return bad_rule(std::string(name) + " is given twice");
    rule.*field->value = ZABD_TRY(parse_limit(name, word.substr(name.size() + 1), field->min));
    return {};
}

Result<void> check_tenant(const LimitRule& rule) {
    const auto quoted = "'" + printable(rule.tenant) + "'";
    if (std::ranges::any_of(rule.tenant, [](char c) { return c >= 0 && c < ' '; }))
        return bad_rule(quoted + " has a control character");
    if (has_token(rule.tenant)) return bad_rule(quoted + " has a token in place of its name");
    switch (rule.of) {
        case LimitRule::Of::kAddress:
            if (rule.tenant == "*" || normalized_acl(as_acl(rule), {})) return {};
            return bad_rule(quoted + " is not an address, a network such as 10.1.0.0/16, or *");
        case LimitRule::Of::kIdentity:
            for (const std::string_view scheme : {"digest:", "sasl:", "x509:", "token:"})
                if (rule.tenant.starts_with(scheme) && rule.tenant != scheme) return {};
            return bad_rule(quoted +
                            " is not digest:USER, sasl:USER, x509:SUBJECT or token:NAME. A * may stand for the name");
        case LimitRule::Of::kSubtree: break;
    }
    if (!valid_path(rule.tenant)) return bad_rule(quoted + " is not a path");
    if (rule.sessions) return bad_rule("a subtree has no sessions: limit them by address or by identity");
    return {};
}

Result<std::pair<std::string, LimitRule>> parse_named_rule(std::string_view line) {
    const auto equals = line.find('=');
    const auto name = trimmed(line.substr(0, equals));
    if (equals == std::string_view::npos || !is_rule_name(name)) return bad_rule("it does not begin with NAME=");
    auto rule = ZABD_TRY(parse_limit_rule(line.substr(equals + 1)));
    return std::pair(std::string(name), std::move(rule));
}

}  // namespace

bool is_rule_name(std::string_view name) {
    const auto fits = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
    };
    return !name.empty() && name.size() <= 64 && std::ranges::all_of(name, fits);
}

Result<std::uint64_t> parse_limit(std::string_view name, std::string_view value, std::uint64_t min) {
    const auto number = parse_number<std::uint64_t>(value);
    if (number && *number >= min && *number <= kLimitMax) return *number;
    return bad_rule("'" + printable(std::string(name).append("=").append(value)) + "' needs a number from " +
                    std::to_string(min) + " to " + std::to_string(kLimitMax));
}

Result<LimitRule> parse_limit_rule(std::string_view text) {
    LimitRule rule;
    auto word = pop_word(text);
    for (; !word.empty() && word != "for"; word = pop_word(text)) ZABD_TRY(set_limit(rule, word));
    if (rule == LimitRule{}) return bad_rule("a rule begins with a limit, such as requests=1000");
    const auto* kind = std::ranges::find(kTenantKinds, pop_word(text));
    if (kind == kTenantKinds.end())
        return bad_rule("a rule ends with 'for address ADDRESS', 'for identity SCHEME:NAME' or 'for subtree PATH'");
    rule.of = static_cast<LimitRule::Of>(kind - kTenantKinds.begin());
    rule.tenant = without_trailing_comment(text);
    if (check_tenant(rule)) return rule;
    rule.tenant = text;  // "/a/ #b" is a path only as a whole
    ZABD_TRY(check_tenant(rule));
    return rule;
}

std::string text_of(const LimitRule& rule) {
    std::string text;
    for (const auto& field : kLimitFields)
        if (const auto& value = rule.*field.value) text.append(field.name).append("=" + std::to_string(*value) + " ");
    return text.append("for ").append(kTenantKinds.at(static_cast<std::size_t>(rule.of))).append(" " + rule.tenant);
}

ParsedLimitRules parse_limit_rules(std::string_view text) {
    ParsedLimitRules parsed;
    text = without_byte_order_mark(text);
    for (std::size_t number = 1; !text.empty(); ++number) {
        const auto line = trimmed(take_until("\n", text), " \t\r");
        if (line.empty() || line.starts_with('#')) continue;
        auto named = parsed.rules.size() < kLimitRulesMax
                         ? parse_named_rule(line)
                         : bad_rule("there may be " + std::to_string(kLimitRulesMax) + " rules at most");
        if (named && !parsed.rules.insert(*named).second) named = bad_rule(named->first + " is given twice");
        if (!named && !parsed.fault) parsed.fault = "line " + std::to_string(number) + ": " + named.error().where;
    }
    return parsed;
}

std::string text_of(const LimitRules& rules) {
    std::string text;
    for (const auto& [name, rule] : rules) text += name + "=" + text_of(rule) + "\n";
    return text;
}

std::vector<std::string> tenants_of(const LimitRule& rule, Identities identities) {
    std::vector<std::string> tenants;
    for (const auto& identity : identities) {
        if (rule.of == LimitRule::Of::kAddress && identity.scheme == "ip") {
            if (rule.tenant == "*") return {identity.id};
            if (allowed(as_acl(rule), wire::kRead, std::span(&identity, 1))) return {rule.tenant};
        } else if (rule.of == LimitRule::Of::kIdentity) {
            const auto scheme = identity.scheme + ":";
            const bool any =
                rule.tenant == scheme + "*" && !is_other_spelling(identity, identities) && !is_token_role(identity);
            if (any || rule.tenant == scheme + std::string(public_id(identity)))
                tenants.push_back(scheme + identity.id);
        }
    }
    return tenants;
}

namespace {

LimitChangeRefusal no_such_rule(const std::string& name) {
    return {LimitChangeRefusal::Reason::kNoSuchRule, std::string(kLimitsPath) + " has no rule " + name +
                                                         "; a rule of zoo.cfg can be replaced, but not removed here"};
}

LimitChangeRefusal too_many_rules() {
    return {
        LimitChangeRefusal::Reason::kTooManyRules,
        std::string(kLimitsPath) + " may have " + std::to_string(kLimitRulesMax) + " rules at most; remove one first"};
}

}  // namespace

Result<LimitChange> LimitChange::parse(std::string_view name, const std::optional<std::string>& rule) {
    if (!is_rule_name(name))
        return failure(ErrorKind::kBadConfig,
                       "'" + printable(name) + "' is not a name for a rule: use 1 to 64 letters, digits, '-' and '_'");
    if (!rule) return LimitChange{std::string(name), std::nullopt};
    auto parsed = ZABD_TRY(parse_limit_rule(*rule));
    return LimitChange{std::string(name), std::move(parsed)};
}

std::expected<std::string, LimitChangeRefusal> changed_limit_lines(std::string_view lines, const LimitChange& change) {
    const auto before = parse_limit_rules(lines).rules;
    if (change.rule && !before.contains(change.name) && before.size() >= kLimitRulesMax)
        return std::unexpected(too_many_rules());

    const auto new_line = change.rule ? text_of(LimitRules{{change.name, *change.rule}}) : std::string();
    std::string changed;
    bool found = false;
    while (!lines.empty()) {
        const auto line = take_until("\n", lines);
        if (!parse_limit_rules(line).rules.contains(change.name)) {
            changed.append(line).push_back('\n');
        } else if (!std::exchange(found, true)) {
            changed += new_line;
        }
    }
    if (!found && !change.rule) return std::unexpected(no_such_rule(change.name));
    return found ? changed : changed + new_line;
}

wire::AclList limits_node_acl() { return {{wire::kRead | wire::kWrite | wire::kAdmin, {"world", "anyone"}}}; }

}  // namespace zabd::znode
