#include "config/key_sources.hpp"

#include "base/text.hpp"
#include "config/checks/near_misses.hpp"
#include "config/keys.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace zabd::config {
namespace {

bool is_unprefixed_property(std::string_view name) { return config_keys().has(name, &KeyTraits::bare_flag); }
bool is_ignored_as_flag(std::string_view name) { return config_keys().has(name, &KeyTraits::no_prefixed_flag); }

/// Splits -Dname=value. The name of any other flag is empty.
std::pair<std::string, std::string> name_and_value(std::string_view flag) {
    if (!flag.starts_with("-D")) return {};
    const auto equals = std::min(flag.find('='), flag.size());
    return {std::string(flag.substr(2, equals - 2)), std::string(flag.substr(std::min(equals + 1, flag.size())))};
}

/// Splits any word at its first =.
ConfigLine stray_line(std::string_view word, const std::string& place) {
    const std::string before = word.starts_with("-D") ? "-D" : "";
    auto [name, value] = name_and_value("-D" + std::string(word.substr(before.size())));
    return {std::move(name), std::move(value), place, before};
}

/// Separates the flags that set keys of zoo.cfg from those for the JVM itself.
class SortedFlags {
public:
    std::vector<ConfigLine> below_file;  // the file wins over these
    std::vector<ConfigLine> above_file;  // these win over the file
    std::vector<ConfigLine> strays;

    SortedFlags(std::span<const JvmFlag> flags, bool has_jaas, std::vector<std::string>& warnings)
        : warnings_(warnings) {
        for (const auto& flag : flags) add(flag);
        for (const auto& [place, names] : for_the_jvm_) {
            warnings.push_back(fmt::format("{}: these flags have no effect{}, because zabd does not run on a JVM: {}",
                                           place, has_jaas ? " except in the JAAS file" : "", fmt::join(names, " ")));
        }
    }

private:
    void add(const JvmFlag& flag) {
        const auto shown = printable(flag.text.substr(0, flag.text.find('=')));  // a value may be secret
        const auto [name, value] = name_and_value(flag.text);
        const bool prefixed = name.starts_with(kPropertyPrefix);
        const auto key = prefixed ? name.substr(kPropertyPrefix.size()) : name;
        if (prefixed ? !is_ignored_as_flag(key) : is_unprefixed_property(name)) {
            auto& lines = prefixed ? below_file : above_file;
            return lines.push_back({key, value, flag.place, prefixed ? "-Dzookeeper." : "-D"});
        }
        strays.push_back(stray_line(flag.text, flag.place));
        if (prefixed) {
            warnings_.push_back(fmt::format("{}: {} has no effect, as in ZooKeeper. Set {} in zoo.cfg instead",
                                            flag.place, shown, printable(key)));
        } else if (flag.text.starts_with('-')) {
            for_the_jvm_[flag.place].push_back(shown);
        }
    }

    std::vector<std::string>& warnings_;
    std::map<std::string, std::vector<std::string>> for_the_jvm_;  // place to names
};

std::vector<ConfigLine> last_of_each(const std::vector<ConfigLine>& lines) {
    std::vector<ConfigLine> last;
    for (auto one = lines.rbegin(); one != lines.rend(); ++one) {
        const bool repeated = std::any_of(last.begin(), last.end(), [&](auto& other) { return other.key == one->key; });
        if (!repeated) last.push_back(*one);
    }
    return {last.rbegin(), last.rend()};
}

}  // namespace

std::string ConfigLine::key_shown() const { return before + printable(key); }

MergedSettings merge_settings(const std::vector<Property>& properties, const std::string& name,
                              std::span<const JvmFlag> flags, std::vector<std::string>& warnings) {
    const bool has_jaas = std::ranges::count(properties, kJaasKey, &Property::key) != 0 ||
                          java_properties({}, flags).contains(std::string(kJaasKey));
    SortedFlags sorted(flags, has_jaas, warnings);
    auto lines = std::move(sorted.below_file);
    for (const auto& property : properties) {
        lines.push_back({property.key, property.value, fmt::format("{}:{}", name, property.line), {}});
    }
    lines.insert(lines.end(), sorted.above_file.begin(), sorted.above_file.end());
    return {.lines = last_of_each(lines), .strays = std::move(sorted.strays)};
}

std::map<std::string, std::string> java_properties(const std::vector<Property>& properties,
                                                   std::span<const JvmFlag> flags) {
    std::map<std::string, std::string> all;
    for (const auto& flag : flags) {
        auto [name, value] = name_and_value(flag.text);
        if (!name.empty()) all[name] = std::move(value);
    }
    for (const auto& property : properties) all[std::string(kPropertyPrefix) + property.key] = property.value;
    return all;
}

bool affects_zabd(std::string_view flag) {
    if (!access_keys_like(config_keys(), stray_line(flag, "").key, Addressee::kAnybody).empty()) return true;
    const auto name = name_and_value(flag).first;
    if (!name.starts_with(kPropertyPrefix)) return is_unprefixed_property(name) || names_file_of_flags(flag);
    const auto bare = std::string_view(name).substr(kPropertyPrefix.size());
    const auto* key = config_keys().find(bare);
    return key != nullptr && key->has_effect() && !is_ignored_as_flag(bare);
}

bool names_file_of_flags(std::string_view flag) {
    return flag.starts_with('@') || flag.starts_with("-XX:VMOptionsFile");
}

}  // namespace zabd::config
