// Parses the parameter `at` of the routes that query a past time.
#pragma once

#include "admin/body.hpp"
#include "admin/metrics/time_series.hpp"
#include "storage/backup/recovery_target.hpp"

#include <optional>
#include <string>

namespace zabd::admin {

/// Of the time range that ends there.
inline constexpr std::int64_t kSpanSecondsMax = std::int64_t{TimeSeries::kMinutes} * 60;

/// nullopt: the parameter is missing. Throws BadRequest.
[[nodiscard]] inline std::optional<WallTime> parse_at_parameter(const std::optional<std::string>& at) {
    if (!at) return std::nullopt;
    const auto timestamp = backup::parse_timestamp(*at, backup::wall_clock());
    if (!timestamp)
        throw BadRequest{"at must be a time such as 15:00, 2026-11-23T15:00, 2026-11-23T14:00Z or ms since 1970"};
    return timestamp;
}

}  // namespace zabd::admin
