// Numbers as people write them in zoo.cfg: decimal, or hexadecimal after 0x or #, with or without a sign.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace zabd {

enum class Octal : std::uint8_t { kNever, kAfterZero };
[[nodiscard]] std::optional<std::int64_t> config_number(std::string_view value, Octal octal = Octal::kNever);

}  // namespace zabd
