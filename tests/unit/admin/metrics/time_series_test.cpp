#include "admin/metrics/time_series.hpp"

#include "tests/catch.hpp"

#include <cmath>
#include <vector>

namespace zabd::admin {
namespace {

constexpr std::int64_t kHour = 3600;
constexpr std::int64_t kFiguresBegin = 1000 * kHour;

MetricsPoint second(std::int64_t begin, float ops = 1) { return {.begin = begin, .seconds = 1, .ops = ops}; }

std::vector<std::optional<float>> ops(const std::vector<std::optional<MetricsPoint>>& rows) {
    std::vector<std::optional<float>> found;
    for (const auto& row : rows) found.push_back(row ? std::optional(row->ops) : std::nullopt);
    return found;
}

using Ops = std::vector<std::optional<float>>;

TEST_CASE("rows are the intervals up to a time, from the first with samples on", "[admin][history]") {
    TimeSeries history;
    CHECK(history.rows(Interval::kSecond, 10, kFiguresBegin).empty());
    history.add(second(kFiguresBegin, 4));
    history.add(second(kFiguresBegin + 2, 6));
    history.add(second(kFiguresBegin + 60, 1));
    history.add(second(kFiguresBegin + kHour + 30, 3));

    struct Case {
        Interval interval;
        std::size_t count;
        std::int64_t until;
        Ops ops;
    };
    const auto c = GENERATE(values<Case>({
        {Interval::kSecond, 10, kFiguresBegin + 2, {4, std::nullopt, 6}},
        {Interval::kSecond, 2, kFiguresBegin + 3, {6, std::nullopt}},
        {Interval::kSecond, 10, kFiguresBegin - 1, {}},
        {Interval::kMinute, 10, kFiguresBegin + 61, {5, 1}},
        {Interval::kHour, 24, kFiguresBegin + kHour + 30, {11.0F / 3, 3}},
        {Interval::kHour, 24, 5, {}},
    }));
    CAPTURE(c.count, c.until);
    const auto rows = history.rows(c.interval, c.count, c.until);
    REQUIRE(rows.size() == c.ops.size());
    for (std::size_t row = 0; row < rows.size(); ++row) {
        REQUIRE(rows[row].has_value() == c.ops[row].has_value());
        if (rows[row]) CHECK(rows[row]->ops == Catch::Approx(*c.ops[row]));
    }
}

TEST_CASE("seconds are kept for an hour, and minutes for 31 days", "[admin][history]") {
    TimeSeries history;
    constexpr std::int64_t kMonth = 31 * 24 * kHour;
    history.add(second(kFiguresBegin, 1));
    history.add(second(kFiguresBegin + kHour, 2));
    CHECK(ops(history.rows(Interval::kSecond, 1, kFiguresBegin)).empty());
    CHECK(ops(history.rows(Interval::kMinute, 1, kFiguresBegin)) == Ops{1});
    history.add(second(kFiguresBegin + kMonth, 3));
    CHECK(ops(history.rows(Interval::kMinute, 1, kFiguresBegin)).empty());
    CHECK(ops(history.rows(Interval::kMinute, TimeSeries::kMinutes, kFiguresBegin + kMonth)).front() == 2);
}

TEST_CASE("a wrong clock loses no other points", "[admin][history]") {
    TimeSeries history;
    history.add(second(kFiguresBegin, 1));
    history.add(second(7, 2));  // the machine started without a clock
    history.add(second(kFiguresBegin + 1, 3));
    CHECK(ops(history.rows(Interval::kSecond, 10, kFiguresBegin + 1)) == Ops{1, 3});
}

TEST_CASE("averages are weighted, and peaks are kept", "[admin][history]") {
    auto one = second(0, 30);
    one.latency_avg_ms = 1;
    one.latency_max_ms = 9;
    one.nodes = 7;
    auto other = second(1, 10);
    other.latency_avg_ms = 5;
    other.latency_max_ms = 6;
    other.nodes = 5;
    one.merge(other);
    one.merge(second(2, 0));
    CHECK(one.seconds == 3);
    CHECK(one.ops == Catch::Approx(40.0 / 3));
    CHECK(one.latency_avg_ms == Catch::Approx(2));
    CHECK(one.latency_max_ms == 9);
    CHECK(std::isnan(one.sync_avg_us));
    CHECK(one.nodes == 7);
}

TEST_CASE("stored points go back to their slots, and to no other", "[admin][history]") {
    TimeSeries before;
    const auto stored = before.add(second(kFiguresBegin + 65, 8));
    TimeSeries after;
    for (const auto& entry : stored) {
        CHECK_FALSE(after.restore({entry.slot + 1, entry.point}));
        CHECK(after.restore(entry));
    }
    CHECK_FALSE(after.restore({0, MetricsPoint{}}));
    CHECK(ops(after.rows(Interval::kSecond, 1, kFiguresBegin + 65)) == Ops{8});
    CHECK(ops(after.rows(Interval::kMinute, 1, kFiguresBegin + 65)) == Ops{8});
    after.add(second(kFiguresBegin + 66, 4));
    CHECK(ops(after.rows(Interval::kMinute, 1, kFiguresBegin + 65)) == Ops{6});
}

}  // namespace
}  // namespace zabd::admin
