#include "admin/metrics/load_series.hpp"

#include "admin/metrics/stages.hpp"
#include "tests/catch.hpp"

namespace zabd::admin {
namespace {

constexpr std::int64_t kMinuteMs = 60'000;

WallTime minute(std::int64_t n) { return WallTime{1'800'000'000'000 + n * kMinuteMs}; }

core::PeriodLoads period_with(WallTime begin, int sessions, std::int64_t requests) {
    core::PeriodLoads period{.begin = begin};
    for (int n = 1; n <= sessions; ++n) {
        period.clients.push_back({.session = SessionId{n}, .usage = {requests, 0, n}});
        period.total += period.clients.back().usage;
    }
    return period;
}

TEST_CASE("a span has the paths of its own time, and the heavier part of a session names it", "[admin][load]") {
    const auto period = [](WallTime begin, const std::string& address, const std::string& path, std::int64_t cost) {
        const core::PathLoads used{{{path, 1, 0, 0}}};
        const core::Usage usage{1, 0, cost};
        return core::PeriodLoads{begin, {{SessionId{1}, address, {}, usage, used}}, usage, used};
    };
    LoadSeries loads;
    loads.record(minute(0), {{{}, period(minute(0), "operator", "/a", 1)}}, {});
    loads.record(minute(30), {{{}, period(minute(30), "flooder", "/b", 900)}}, {});
    loads.record(minute(31), {{{}, period(minute(31), "operator", "/b", 1)}}, {});
    for (const auto now : {minute(32), minute(24 * 60)}) {
        loads.record(now, {}, {});
        CHECK(loads.between(minute(0), now).clients.at(0).address == "flooder");
        const auto later = loads.between(minute(20), minute(40));
        for (const auto& used : {later.used, later.clients.at(0).used}) {
            REQUIRE(used.paths.size() == 1);
            CHECK((used.paths[0].path == "/b" && used.paths[0].reads == 2));
        }
    }
}

TEST_CASE("a span has the load of its own time, once, also days later", "[admin][load]") {
    LoadSeries loads;
    StageHistograms stages;
    loads.record(minute(0), {{{}, period_with(minute(0), 1, 3)}}, stages.all());
    stages.add({.fsync = std::chrono::milliseconds(80)});
    loads.record(minute(0), {{{}, period_with(minute(0), 1, 5)}}, stages.all());
    stages.add({.fsync = std::chrono::milliseconds(1)});
    loads.record(minute(30), {{period_with(minute(0), 1, 5), period_with(minute(30), 1, 100)}}, stages.all());

    for (const auto now : {minute(31), minute(70), minute(6 * 24 * 60)}) {
        loads.record(now, {}, stages.all());
        const auto first = loads.between(minute(0), minute(10));
        REQUIRE(first.clients.size() == 1);
        CHECK(first.clients[0].usage.requests == 5);
        CHECK(first.stages[2].sum_us == 80'000);
        CHECK(loads.between(minute(20), minute(40)).stages[2].max_us == 1000);
        CHECK(loads.between(minute(0), now).clients.at(0).usage.requests == 105);
        CHECK(loads.known_from() == minute(0));
    }
    loads.record(minute(8 * 24 * 60), {}, stages.all());
    CHECK(loads.between(minute(0), minute(60)).total.requests == 0);
    CHECK(loads.known_from() == minute(24 * 60));
}

TEST_CASE("of many clients the costliest are kept, and the sum of all", "[admin][load]") {
    LoadSeries loads;
    loads.record(minute(0), {{{}, period_with(minute(0), 100, 1)}}, {});
    const auto span = loads.between(minute(0), minute(1));
    CHECK(span.clients.size() == LoadSeries::kClientsMax);
    CHECK(span.clients.front().session == SessionId{100});
    CHECK(span.total.requests == 100);
}

TEST_CASE("a slow disk is named, and not the servers that wait for it", "[admin][load]") {
    const auto named = [](const std::vector<StageAverage>& averages) {
        const auto slowest = slowest_of(averages);
        return slowest ? std::string(slowest->stage) + std::to_string(std::to_underlying(slowest->server)) : "";
    };
    CHECK(named({}).empty());
    CHECK(named({{ServerId{1}, "quorum", 900}, {ServerId{1}, "fsync", 10}, {ServerId{2}, "fsync", 800}}) == "fsync2");
    CHECK(named({{ServerId{1}, "quorum", 900}, {ServerId{2}, "fsync", 100}}) == "quorum1");
    CHECK(named({{ServerId{1}, "queue", 900}, {ServerId{2}, "fsync", 800}}) == "queue1");
    CHECK(named({{ServerId{3}, "prepare", 0}}) == "prepare3");
}

}  // namespace
}  // namespace zabd::admin
