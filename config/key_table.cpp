#include "config/key_table.hpp"

#include "base/suggestions.hpp"
#include "base/text.hpp"

namespace zabd::config {
namespace {

bool matches(std::string_view pattern, std::string_view name) {
    if (!pattern.ends_with('*')) return pattern == name;
    pattern.remove_suffix(1);
    return name.size() > pattern.size() && name.starts_with(pattern);
}

}  // namespace

void KeyTable::add(const char* name, KeyValue value, const char* meaning, const KeyTraits& traits) {
    rows_.push_back(
        {.name = name, .value = std::move(value), .section = section_, .meaning = meaning, .traits = traits});
}

void KeyTable::ignore(const char* meaning, const char* reason, std::string_view names) {
    while (!names.empty()) {
        const auto name = take_until(" ", names);
        rows_.push_back({.name = name, .value = {}, .section = section_, .meaning = meaning, .reason = reason});
        meaning = "";
    }
}

void KeyTable::mark(std::string pattern, const KeyTraits& traits) { marks_.emplace_back(std::move(pattern), traits); }

std::vector<std::string_view> KeyTable::names() const {
    std::vector<std::string_view> all;
    all.reserve(rows_.size() + marks_.size());
    for (const auto& key : rows_) all.push_back(key.name);
    for (const auto& [pattern, traits] : marks_)
        if (!pattern.ends_with('*')) all.emplace_back(pattern);
    return all;
}

const ConfigKey* KeyTable::find(std::string_view name) const {
    const ConfigKey* longest = nullptr;
    for (const auto& key : rows_) {
        if (key.name == name) return &key;
        if (matches(key.name, name) && (longest == nullptr || key.name.size() > longest->name.size())) longest = &key;
    }
    return longest;
}

bool KeyTable::has(std::string_view name, bool KeyTraits::* trait) const {
    for (const auto& key : rows_)
        if (key.traits.*trait && matches(key.name, name)) return true;
    for (const auto& [pattern, traits] : marks_)
        if (traits.*trait && matches(pattern, name)) return true;
    return false;
}

std::string KeyTable::similar_to(std::string_view name) const {
    constexpr std::size_t kNameMin = 5;  // shorter names are similar to too many keys
    if (name.size() < kNameMin) return {};
    std::vector<std::string> others;
    for (const auto other : names())
        if (!matches(other, name)) others.emplace_back(other);
    auto closest = closest_name(name, others);
    const auto number = name.substr(name.find_last_not_of("0123456789") + 1);
    if (closest.ends_with('*') && !number.empty()) closest.replace(closest.size() - 1, 1, number);
    return closest;
}

}  // namespace zabd::config
