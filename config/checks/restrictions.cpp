#include "config/checks/restrictions.hpp"

#include "base/properties.hpp"
#include "base/text.hpp"
#include "config/checks/mistakes.hpp"
#include "config/keys.hpp"
#include "znode/limit_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::config {
namespace {

/// What the first word says. nullopt: neither yes nor no.
std::optional<bool> boolean_meant(std::string_view value) {
    const auto text = lowered(trimmed(value, "\"'"));
    const auto word = text.substr(0, text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789"));
    if (word == "on" || word == "1") return true;
    if (word == "off" || word == "0") return false;
    return boolean(word);
}

/// Whether nothing would be more restricted with the line key=value.
bool holds_anyway(const std::string& key, const std::string& value, std::span<const ConfigLine> lines) {
    const auto wanted = boolean_meant(value);
    if (wanted == false && config_keys().has(key, &KeyTraits::restricts)) return true;
    const auto line = std::ranges::find(lines, key, &ConfigLine::key);
    if (line != lines.end()) return line->value == value || (boolean(value) && boolean(value) == boolean(line->value));
    const auto* row = config_keys().find(key);
    if (row == nullptr || !row->value.show || row->traits.default_text != nullptr) return false;
    const auto usual = row->value.show();
    return wanted ? boolean(usual) == wanted : !value.empty() && usual == value;
}

}  // namespace

std::optional<std::string> intended_restriction(const ConfigLine& line) {
    const auto& keys = config_keys();
    if (keys.has(line.key, &KeyTraits::restricts) && boolean_meant(line.value) == true &&
        !equal_but_for_case(line.value, "true"))
        return "true";
    const auto bare = without_trailing_comment(line.value);
    if (bare == line.value) return std::nullopt;
    const bool is_rule = line.key.starts_with("zabd.limit.") && znode::parse_limit_rule(bare).has_value();
    if (is_rule || keys.has(line.key, &KeyTraits::allow_list)) return std::string(bare);
    return std::nullopt;
}

Result<void> check_restricting_value(const ConfigLine& line, bool secret) {
    const auto& keys = config_keys();
    if (!keys.has(line.key, &KeyTraits::controls_access)) return {};
    const auto refuse = [&](std::string_view shown, std::string_view why) {
        return failure(ErrorKind::kBadConfig,
                       fmt::format("{}: {}={} {}", line.place, line.key_shown(), printable(shown), why));
    };
    if (trimmed(line.value, " \t,\"'").empty() && !keys.has(line.key, &KeyTraits::may_be_empty))
        return refuse("",
                      fmt::format("is empty, but access control needs {} to have a value. Write one, or remove the key",
                                  printable(line.key)));
    if (has_placeholder(without_trailing_comment(line.value), secret))
        return refuse(secret ? "***" : line.value, kPlaceholderAdvice);
    if (keys.has(line.key, &KeyTraits::restricts) && !boolean_meant(line.value))
        return refuse(line.value, "is neither true nor false");
    return {};
}

Result<void> check_no_restriction_is_lost(const ConfigLine& stray, Addressee addressee,
                                          std::span<const ConfigLine> lines) {
    const auto meant = access_keys_like(config_keys(), stray.key, addressee);
    const auto holds = [&](const std::string& key) { return holds_anyway(key, stray.value, lines); };
    if (meant.empty() || std::ranges::any_of(meant, holds)) return {};
    return failure(ErrorKind::kBadConfig,
                   fmt::format("{}: {} has no effect, but looks like a setting that controls access. Did you mean {}? "
                               "Set that key in zoo.cfg, or remove this setting",
                               stray.place, stray.key_shown(), printable(meant.front())));
}

}  // namespace zabd::config
