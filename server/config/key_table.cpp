#include "server/config/key_table.hpp"

#include <algorithm>
#include <numeric>

namespace zabd::server {
namespace {

bool matches(std::string_view pattern, std::string_view name) {
    if (!pattern.ends_with('*')) return pattern == name;
    pattern.remove_suffix(1);
    return name.size() > pattern.size() && name.starts_with(pattern);
}

/// The edit distance: how many characters to change, insert or delete.
std::size_t edit_distance(std::string_view from, std::string_view to) {
    std::vector<std::size_t> row(to.size() + 1);
    std::iota(row.begin(), row.end(), std::size_t{0});
    for (std::size_t i = 0; i < from.size(); ++i) {
        auto diagonal = std::exchange(row[0], i + 1);
        for (std::size_t j = 0; j < to.size(); ++j) {
            const auto changed = diagonal + (from[i] == to[j] ? 0 : 1);
            diagonal = row[j + 1];
            row[j + 1] = std::min({changed, row[j] + 1, diagonal + 1});
        }
    }
    return row.back();
}

}  // namespace

void KeyTable::add(const char* name, KeyValue value, const char* meaning, const KeyTraits& traits) {
    rows_.push_back(
        {.name = name, .value = std::move(value), .section = section_, .meaning = meaning, .traits = traits});
}

void KeyTable::ignore(const char* meaning, const char* reason, std::string_view names) {
    while (!names.empty()) {
        const auto name = names.substr(0, names.find(' '));
        names.remove_prefix(std::min(names.size(), name.size() + 1));
        rows_.push_back({.name = name, .value = {}, .section = section_, .meaning = meaning, .reason = reason});
        meaning = "";
    }
}

void KeyTable::mark(std::string pattern, const KeyTraits& traits) { marks_.emplace_back(std::move(pattern), traits); }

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

std::string_view KeyTable::similar_to(std::string_view name) const {
    constexpr std::size_t kEditsMax = 2;
    constexpr std::size_t kNameMin = 5;  // shorter names are similar to too many keys
    constexpr std::size_t kNameMax = 100;
    if (name.size() < kNameMin || name.size() > kNameMax) return {};
    const auto edits = [&](const ConfigKey& key) { return edit_distance(name, key.name); };
    const auto nearest = std::ranges::min_element(rows_, {}, edits);
    return nearest != rows_.end() && edits(*nearest) <= kEditsMax ? nearest->name : std::string_view();
}

}  // namespace zabd::server
