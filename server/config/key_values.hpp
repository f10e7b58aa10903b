// Parses the values of zoo.cfg: numbers, booleans and lists.
//
// Numbers   decimal, or hexadecimal after 0x or #, with an optional sign. If ZooKeeper reads the key as a Java
//           property, a leading 0 means octal, as in Long.decode, and an empty value means the default.
// Booleans  true and yes, false and no, in any case. ZooKeeper's own keys keep their meaning: a value that ZooKeeper
//           reads as false is false here, with a warning unless it is a word for false.
#pragma once

#include "base/text.hpp"
#include "server/config/keys.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::server {

inline constexpr std::int64_t kIntMax = std::numeric_limits<std::int32_t>::max();

inline KeyOutcome accepted() { return {}; }
inline KeyOutcome warning(std::string text) { return {.kind = KeyOutcome::Kind::kWarning, .text = std::move(text)}; }
inline KeyOutcome error(std::string text) { return {.kind = KeyOutcome::Kind::kError, .text = std::move(text)}; }
/// The same outcome, but messages hide the value.
inline KeyOutcome with_secret_value(KeyOutcome outcome) {
    outcome.secret = true;
    return outcome;
}

/// Splits at commas, trims the items and drops empty ones.
[[nodiscard]] std::vector<std::string> comma_list(std::string_view value);

// --- numbers ---------------------------------------------------------------------------------------------------------

struct Range {
    std::int64_t min = 0;
    std::int64_t max = kIntMax;
    const char* unit = "";  // for messages, such as " of ms"
    bool property = false;  // ZooKeeper reads the key with Integer.getInteger or Long.getLong
};
inline constexpr Range kAnyInt{.min = -kIntMax - 1};

/// The number, or else a text for the message.
struct NumberOrError {
    std::int64_t number = 0;
    std::string error;  // empty: the number is valid
};
[[nodiscard]] NumberOrError number_in(std::string_view value, const Range& range);

/// Calls `set` with the number if it is in the range. Otherwise returns an error.
template <class Set>
KeyOutcome with_number(std::string_view value, const Range& range, const Set& set) {
    if (value.empty() && range.property) return warning("is empty, so the default applies");
    auto result = number_in(value, range);
    if (!result.error.empty()) return error(std::move(result.error));
    set(result.number);
    return accepted();
}

/// The address to bind to for `host`. Returns an empty string, which means all addresses, for 0.0.0.0 and ::, because
/// Java accepts IPv4 and IPv6 with both.
[[nodiscard]] std::string listening_address(std::string host);

// --- booleans --------------------------------------------------------------------------------------------------------

/// nullopt: none of true, yes, false and no.
[[nodiscard]] std::optional<bool> boolean(std::string_view value);

/// For zabd's own keys and those that ZooKeeper's parser reads: any other word is an error. Returns the outcome of
/// `set`.
template <class Set>
KeyOutcome with_bool(std::string_view value, const Set& set) {
    const auto yes = boolean(value);
    return yes ? set(*yes) : error("is neither true nor false");
}

/// The value of a Java property that ZooKeeper reads as a boolean. Only `word` means true.
struct Flag {
    bool on = false;
    KeyOutcome outcome;
};
[[nodiscard]] Flag flag_of(std::string_view value, std::string_view word = "true");

/// For keys that ZooKeeper reads as Java properties: every value except true means false.
template <class Set>
KeyOutcome with_flag(std::string_view value, const Set& set) {
    auto flag = flag_of(value);
    set(flag.on);
    return std::move(flag.outcome);
}

}  // namespace zabd::server
