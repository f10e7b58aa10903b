#include "storage/backup/recovery_target.hpp"

#include "tests/catch.hpp"

#include <cstdlib>
#include <ctime>
#include <string>

namespace zabd::backup {
namespace {

/// The local time is two hours ahead of UTC while it exists.
class TimeZone {
public:
    TimeZone() { set("TST-2"); }
    ~TimeZone() { set(before_.c_str()); }

private:
    static void set(const char* zone) {
        ::setenv("TZ", zone, 1);
        ::tzset();
    }
    std::string before_ = std::getenv("TZ") ? std::getenv("TZ") : "UTC";
};

TEST_CASE("a target is a zxid, an age, or a time with milliseconds", "[backup]") {
    const auto [text, expected] = GENERATE(table<std::string, std::string>({
        {"0x200000007", "0x200000007"},
        {"90s", "1970-01-01T23:58:30.000Z"},
        {"9d", "1970-01-01T00:00:00.000Z"},
        {"2026-11-23 15:00:30.25Z", "2026-11-23T15:00:30.250Z"},
        {"2026-11-23Z", "2026-11-23T00:00:00.000Z"},
        {"yesterdayZ", "1970-01-01T00:00:00.000Z"},
        {"yesterday 15:00Z", "1970-01-01T15:00:00.000Z"},
        {"15:00.5", ""},
        {"0x", ""},
        {"0x1g", ""},
        {"10w", ""},
        {"10", ""},
        {"1700000000", ""},
        {"2026-02-31T10:00Z", ""},
        {"2026-11-23T15:00:61Z", ""},
        {"1969-12-31T23:00Z", ""},
        {"", ""},
    }));
    CAPTURE(text);
    const auto target = parse_target(text, WallTime{86'400'000});
    CHECK((target ? target->text() : "") == expected);
}

TEST_CASE("a target is shown with its zone", "[backup]") {
    const TimeZone zone;
    CHECK(parse_target("2026-11-23T15:00", {})->text_with_zone() ==
          "2026-11-23 15:00:00.000 TST (2026-11-23T13:00:00.000Z)");
}

TEST_CASE("a time of day is the last one, a date is exact", "[admin][moment]") {
    const TimeZone zone;
    constexpr std::int64_t kMinute = 60'000;
    constexpr std::int64_t kDay = 1440 * kMinute;
    constexpr std::int64_t kNow = 20'000 * kDay + 600 * kMinute;  // 2024-10-04T10:00Z, noon here
    struct Case {
        std::string text;
        std::optional<std::int64_t> ms;
    };
    const auto c = GENERATE_COPY(values<Case>({
        {"11:59", kNow - kMinute},
        {"11:59:30", kNow - kMinute / 2},
        {"12:01", kNow + kMinute - kDay},
        {"09:00Z", kNow - 60 * kMinute},
        {"2024-10-04T11:00", kNow - 60 * kMinute},
        {"2024-10-04T09:00:30Z", kNow - 60 * kMinute + kMinute / 2},
        {"1700000000000", 1'700'000'000'000},
        {"", std::nullopt},
        {"Z", std::nullopt},
        {"5Z", std::nullopt},
        {"-5", std::nullopt},
        {"noon", std::nullopt},
        {"25:00", std::nullopt},
        {"11:59 ", std::nullopt},
    }));
    CAPTURE(c.text);
    const auto moment = parse_timestamp(c.text, WallTime{kNow});
    REQUIRE(moment.has_value() == c.ms.has_value());
    if (moment) CHECK(static_cast<std::int64_t>(*moment) == *c.ms);
}

}  // namespace
}  // namespace zabd::backup
