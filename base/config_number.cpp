#include "base/config_number.hpp"

#include "base/number.hpp"

namespace zabd {
namespace {

/// Removes a prefix such as 0x from `digits` and returns the base.
int base_of(std::string_view& digits, Octal octal) {
    for (const std::string_view prefix : {"0x", "0X", "#"}) {
        if (!digits.starts_with(prefix)) continue;
        digits.remove_prefix(prefix.size());
        return 16;
    }
    return octal == Octal::kAfterZero && digits.size() > 1 && digits.front() == '0' ? 8 : 10;
}

}  // namespace

std::optional<std::int64_t> config_number(std::string_view value, Octal octal) {
    const bool negative = value.starts_with('-');
    if (negative || value.starts_with('+')) value.remove_prefix(1);
    const int base = base_of(value, octal);
    const auto number = parse_number<std::int64_t>(value, base);
    if (!number || value.starts_with('-')) return std::nullopt;
    return negative ? -*number : *number;
}

}  // namespace zabd
