#include "programs/setup/properties_text.hpp"

#include "base/text.hpp"
#include "config/special_values.hpp"
#include "programs/setup/files.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace zabd::setup {
namespace {

constexpr auto kMemberKeys = R"((?:server|group|weight)\.\d+)";
constexpr auto kFirstTenantsKey = R"(zabd\.firstTenants)";

std::map<std::string, std::string> settings_in(const std::vector<Property>& properties) {
    std::map<std::string, std::string> values;
    for (const auto& [key, value, line] : properties)
        if (!RE2::FullMatch(key, kMemberKeys) && !RE2::FullMatch(key, kFirstTenantsKey)) values[key] = value;
    return values;
}

}  // namespace

Result<PropertiesText> PropertiesText::parse(std::string text, const std::string& name) {
    PropertiesText parsed;
    parsed.properties_ = ZABD_TRY(parse_properties(text, name));
    parsed.text_ = std::move(text);
    for (const auto& [key, value, line] : parsed.properties_) {
        if (!RE2::FullMatch(key, kMemberKeys)) continue;
        if (const auto added = parsed.members_.add(key, value); !added)
            return failure(ErrorKind::kBadConfig,
                           fmt::format("{}:{}: {}={} {}", name, line, key, printable(value), added.error().where));
    }
    return parsed;
}

Result<PropertiesText> PropertiesText::read(const Path& file) {
    auto text = ZABD_TRY(read_required(file));
    return parse(std::move(text), file);
}

std::string PropertiesText::get(std::string_view key) const {
    std::string last;
    for (const auto& property : properties_)
        if (property.key == key) last = property.value;
    return last;
}

std::set<std::string> PropertiesText::keys_differing_from(const PropertiesText& other) const {
    std::vector<std::pair<std::string, std::string>> differing;
    std::ranges::set_symmetric_difference(settings_in(properties_), settings_in(other.properties_),
                                          std::back_inserter(differing));
    std::set<std::string> keys;
    for (const auto& [key, value] : differing) keys.insert(key);
    return keys;
}

std::string PropertiesText::with(const char* keys, std::string_view lines) const {
    std::set<std::size_t> numbers;
    for (const auto& property : properties_)
        if (RE2::FullMatch(property.key, keys)) numbers.insert(property.line);
    return replace_properties(text_, numbers, lines);
}

std::string PropertiesText::with_members(const wire::EnsembleLines& members) const {
    return with(kMemberKeys, lines_text_of(members));
}

std::string PropertiesText::with_super_digest(const std::string& digest) const {
    return with(RE2::QuoteMeta(kSuperDigestKey).c_str(), fmt::format("{}={}\n", kSuperDigestKey, digest));
}

std::string PropertiesText::with_first_tenants(const std::set<std::string>& names) const {
    std::vector first(names.begin(), names.end());
    first.resize(std::min(first.size(), config::kFirstTenantsMax));  // a join adds the others
    return with(kFirstTenantsKey, first.empty() ? "" : fmt::format("zabd.firstTenants={}\n", fmt::join(first, ",")));
}

}  // namespace zabd::setup
