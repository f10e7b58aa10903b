#include "znode/limit_lines.hpp"

#include "base/text.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <utility>

namespace zabd::znode {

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
    auto parsed = parse_limit_rule(*rule);
    if (!parsed) return std::unexpected(parsed.error());
    return LimitChange{std::string(name), std::move(*parsed)};
}

std::expected<std::string, LimitChangeRefusal> changed_limit_lines(std::string_view lines, const LimitChange& change) {
    const auto before = parse_limit_rules(lines).rules;
    if (change.rule && !before.contains(change.name) && before.size() >= kLimitRulesMax)
        return std::unexpected(too_many_rules());

    const auto new_line = change.rule ? text_of(LimitRules{{change.name, *change.rule}}) : std::string();
    std::string changed;
    bool found = false;
    while (!lines.empty()) {
        const auto line = lines.substr(0, lines.find('\n'));
        lines.remove_prefix(std::min(line.size() + 1, lines.size()));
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
