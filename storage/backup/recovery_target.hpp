// Parses and formats recovery targets: timestamps, ages and zxids as operators write them.
//
// Format    "15:00" is the last time at which the server's clock showed this. "2026-11-23T15:00" has the date. Both may
//           have seconds, and are in the server's time zone, as in its log; with a Z at the end they are UTC. A number
//           of 13 digits is in ms since 1970.
// Errors    Nonexistent times such as 31 February are rejected. So are shorter numbers, which probably lack a unit.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/time.hpp"

#include <optional>
#include <string>

namespace zabd::backup {

/// nullopt: the text has another form.
[[nodiscard]] std::optional<WallTime> parse_timestamp(const std::string& text, WallTime now);

/// "90s", "10m", "2h" or "1d".
[[nodiscard]] std::optional<Millis> parse_age(const std::string& text);

/// The point to which a history is recovered, by zxid or by time. If neither is set, it is the latest state.
struct RecoveryTarget {
    std::optional<Zxid> zxid{};
    std::optional<std::int64_t> time_ms{};

    /// As parse_target() reads it.
    [[nodiscard]] std::string text() const;
    /// For the operator, who must see what was understood: "2026-11-23 16:00:00.000 CET (2026-11-23T15:00:00.000Z)".
    [[nodiscard]] std::string text_with_zone() const;
};

/// Accepts a timestamp as above, also with a space for the T and with milliseconds; an age such as "10m" before `now`;
/// or a zxid such as "0x200000007". The error, ErrorKind::kBadConfig, lists these forms.
Result<RecoveryTarget> parse_target(const std::string& text, WallTime now);

[[nodiscard]] WallTime wall_clock();
/// "2026-11-23T15:00:00.123Z"
[[nodiscard]] std::string time_text(std::int64_t time_ms);
/// "zxid=0x200000007 time=2026-11-23T15:00:00.123Z"
[[nodiscard]] std::string recovery_point_text(Zxid zxid, std::int64_t time_ms);

}  // namespace zabd::backup
