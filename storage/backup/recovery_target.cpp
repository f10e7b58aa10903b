#include "storage/backup/recovery_target.hpp"

#include "base/number.hpp"
#include "base/text.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <tuple>

namespace zabd::backup {
namespace {

constexpr std::int64_t kMs = 1000;  // per second

/// Fills in the fields that `format` names. False: the text has another form.
bool parse(const std::string& text, const char* format, std::tm& fields) {
    const char* const end = ::strptime(text.c_str(), format, &fields);
    return end == text.c_str() + text.size();
}

WallTime time_of(std::tm& fields, bool utc) {
    fields.tm_isdst = -1;
    return WallTime{(utc ? ::timegm(&fields) : ::mktime(&fields)) * kMs};
}

/// nullopt if the date does not exist, or if the start of daylight saving time skips this time.
std::optional<WallTime> existing_time(const std::tm& written, bool utc) {
    auto normal = written;
    const auto time = time_of(normal, utc);
    const auto parts = [](const std::tm& one) { return std::tie(one.tm_mday, one.tm_hour, one.tm_min, one.tm_sec); };
    if (parts(normal) != parts(written) || time < WallTime{0}) return std::nullopt;
    return time;
}

std::optional<WallTime> parse_ms_since_1970(const std::string& text) {
    constexpr std::size_t kDigits = 13;  // from 2001 to 2286
    const auto ms = parse_number<std::uint64_t>(text);
    if (!ms || text.size() != kDigits || text.front() == '0') return std::nullopt;
    return WallTime{static_cast<std::int64_t>(*ms)};
}

/// Removes the fraction of the seconds, and returns it in ms.
std::int64_t cut_fraction(std::string& text) {
    const auto dot = text.find('.');
    if (dot == text.npos || std::ranges::count(text, ':') != 2 || dot < text.rfind(':')) return 0;
    const auto digits = text.substr(dot + 1, text.find_first_not_of("0123456789", dot + 1) - dot - 1);
    text.erase(dot, digits.size() + 1);
    return std::stoi((digits + "000").substr(0, 3));
}

}  // namespace

std::optional<Millis> parse_age(const std::string& text) {
    constexpr std::pair<char, std::int64_t> kSeconds[] = {{'s', 1}, {'m', 60}, {'h', 3600}, {'d', 86'400}};
    std::string_view unit = text;
    const auto count = take_number<std::uint32_t>(unit);
    if (!count || unit.size() != 1) return std::nullopt;
    for (const auto& [letter, seconds] : kSeconds)
        if (letter == unit.front()) return Millis(*count * seconds * kMs);
    return std::nullopt;
}

std::optional<WallTime> parse_timestamp(const std::string& text, WallTime now) {
    const bool utc = text.ends_with('Z');
    const auto written = text.substr(0, text.size() - (utc ? 1 : 0));
    for (const auto* format : {"%Y-%m-%d", "%Y-%m-%dT%H:%M", "%Y-%m-%dT%H:%M:%S"}) {
        std::tm fields{};
        if (parse(written, format, fields)) return existing_time(fields, utc);
    }
    const std::time_t seconds = static_cast<std::int64_t>(now) / kMs;
    for (const auto* format : {"%H:%M", "%H:%M:%S", "yesterday", "yesterdayT%H:%M", "yesterdayT%H:%M:%S"}) {
        std::tm fields{};
        utc ? ::gmtime_r(&seconds, &fields) : ::localtime_r(&seconds, &fields);
        fields.tm_hour = fields.tm_min = fields.tm_sec = 0;
        if (!parse(written, format, fields)) continue;
        if (auto today = fields; written.starts_with("yesterday") || time_of(today, utc) > now) {
            --fields.tm_mday;
            (void)::timegm(&fields);  // to the end of the month before
        }
        return existing_time(fields, utc);
    }
    return utc ? std::nullopt : parse_ms_since_1970(written);
}

Result<RecoveryTarget> parse_target(const std::string& text, WallTime now) {
    if (const auto zxid = parse_hex(text)) return RecoveryTarget{.zxid = Zxid{*zxid}};
    if (const auto age = parse_age(text))
        return RecoveryTarget{.time_ms = std::max<std::int64_t>(static_cast<std::int64_t>(now) - age->count(), 0)};
    auto plain = text;
    std::ranges::replace(plain, ' ', 'T');
    const auto fraction = cut_fraction(plain);
    if (const auto time = parse_timestamp(plain, now))
        return RecoveryTarget{.time_ms = static_cast<std::int64_t>(*time) + fraction};
    return failure(ErrorKind::kBadConfig,
                   "'" + printable(text) +
                       "' is not a recovery target. Write 15:00, 2026-11-23T15:00:30 (with Z for UTC), "
                       "10m for ten minutes ago, or a zxid such as 0x200000007");
}

std::string RecoveryTarget::text() const { return zxid ? hex(*zxid) : time_text(time_ms.value_or(0)); }

std::string RecoveryTarget::text_with_zone() const {
    if (!time_ms) return zxid ? "zxid=" + hex(*zxid) : "the newest state";
    const std::time_t seconds = *time_ms / kMs;
    std::tm fields{};
    ::localtime_r(&seconds, &fields);
    return fmt::format("{:%Y-%m-%d %H:%M:%S}.{:03} {} ({})", fields, *time_ms % kMs, fields.tm_zone, text());
}

WallTime wall_clock() {
    return WallTime{std::chrono::duration_cast<Millis>(std::chrono::system_clock::now().time_since_epoch()).count()};
}

std::string time_text(std::int64_t time_ms) {
    return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(time_ms / kMs), time_ms % kMs);
}

std::string recovery_point_text(Zxid zxid, std::int64_t time_ms) {
    return "zxid=" + hex(zxid) + " time=" + time_text(time_ms);
}

}  // namespace zabd::backup
