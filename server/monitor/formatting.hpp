// Formats states and averages for the four-letter words, the AdminServer commands and the metrics.
#pragma once

#include "core/status.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace zabd::server {

/// "leader", "standalone", ...
[[nodiscard]] std::string_view state_name(core::ServerState state);
/// sum / count, rounded to four decimals. 0 if `count` is 0.
[[nodiscard]] double average(std::uint64_t sum, std::uint64_t count);
/// An average as text, with at least one decimal: "0.0", "11.4", "0.3333".
[[nodiscard]] std::string decimal(double average);

}  // namespace zabd::server
