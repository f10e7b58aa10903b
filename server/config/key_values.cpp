#include "server/config/key_values.hpp"

#include "base/config_number.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::server {

std::vector<std::string> comma_list(std::string_view value) {
    std::vector<std::string> items;
    while (!value.empty()) {
        const auto item = value.substr(0, value.find(','));
        value.remove_prefix(std::min(value.size(), item.size() + 1));
        if (const auto text = trimmed(item); !text.empty()) items.emplace_back(text);
    }
    return items;
}

NumberOrError number_in(std::string_view value, const Range& range) {
    const auto result = config_number(value, range.property ? Octal::kAfterZero : Octal::kNever);
    if (!result) return {.number = 0, .error = fmt::format("is not a number{}", range.unit)};
    if (*result < range.min || *result > range.max) {
        return {.number = 0, .error = fmt::format("is out of range ({} to {})", range.min, range.max)};
    }
    return {.number = *result, .error = {}};
}

std::string listening_address(std::string host) {
    return host == "0.0.0.0" || host == "::" ? std::string() : std::move(host);
}

std::optional<bool> boolean(std::string_view value) {
    if (equal_but_for_case("true", value) || equal_but_for_case("yes", value)) return true;
    if (equal_but_for_case("false", value) || equal_but_for_case("no", value)) return false;
    return std::nullopt;
}

Flag flag_of(std::string_view value, std::string_view word) {
    // ZooKeeper ignores the case of "true" (Boolean.parseBoolean), but not that of "yes".
    if (word == "true" ? equal_but_for_case(word, value) : value == word) return {.on = true, .outcome = accepted()};
    if (boolean(value) == false) return {.on = false, .outcome = accepted()};
    return {.on = false,
            .outcome = warning(fmt::format("turns this option off, as in ZooKeeper: only '{}' turns it on", word))};
}

}  // namespace zabd::server
