#include "admin/api/member_vitals.hpp"

#include "admin/ask.hpp"
#include "admin/disk_facts.hpp"
#include "admin/metrics/sampler.hpp"
#include "server/system/process.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::int64_t kSlowFsyncUs = 100'000;  // as in the alert ZabdDiskSlow
constexpr std::uint64_t kHungFsyncUs = 1'000'000;

bool has_slow_disk(const Vitals& vitals) { return vitals.fsync_us > kSlowFsyncUs; }

Vitals::Space space_of(std::uint64_t used_bytes, std::uint64_t max_bytes) {
    return {static_cast<std::int64_t>(used_bytes), static_cast<std::int64_t>(max_bytes)};
}

Vitals::Space fuller_disk(const DiskFacts& disks) {
    const auto disk_of = [](const std::optional<std::filesystem::space_info>& space) {
        if (!space || space->capacity == 0) return Vitals::Space{};
        return space_of(space->capacity - space->available, space->capacity);
    };
    const auto share = [](const Vitals::Space& disk) {
        return static_cast<double>(disk.used_bytes) / static_cast<double>(disk.max_bytes);
    };
    return std::ranges::max({disk_of(disks.log.space), disk_of(disks.data.space)}, {}, share);
}

/// The median of the last five seconds that have this delay, within a minute. An average would hide a disk that has
/// just become slow, because that disk completes few fsyncs. The median also ignores a single outlier.
std::int64_t recent_delay_us(const TimeSeries& history, float MetricsPoint::* delay, float us_per_unit) {
    constexpr std::size_t kSecondsSearched = 60, kSecondsUsed = 5;
    const auto now = std::to_underlying(server::wall_now()) / 1000;
    std::vector<float> delays;
    for (const auto& second : history.rows(Interval::kSecond, kSecondsSearched, now)) {
        if (second && !std::isnan(*second.*delay)) delays.push_back(*second.*delay);
        if (delays.size() > kSecondsUsed) delays.erase(delays.begin());
    }
    if (delays.empty()) return Vitals::kUnknown;
    std::ranges::sort(delays);
    return std::llround(delays[(delays.size() - 1) / 2] * us_per_unit);
}

}  // namespace

boost::asio::awaitable<Vitals> own_vitals(Services& services) {
    const auto disks = co_await services.disks.read();
    const auto reading = co_await state_of(services.queries);
    const auto& stats = reading.stats;
    const auto& history = services.sampler.history();
    Vitals vitals;
    vitals.memory = space_of(stats.memory_bytes, stats.memory_bytes_max);
    vitals.tree = space_of(reading.status.state_bytes, reading.status.state_bytes_max);
    vitals.disk = fuller_disk(disks);
    vitals.latency_us = recent_delay_us(history, &MetricsPoint::latency_avg_ms, 1000);
    vitals.fsync_us = recent_delay_us(history, &MetricsPoint::sync_avg_us, 1);
    if (stats.log.sync_us_now > kHungFsyncUs)  // the history has only fsyncs that have returned
        vitals.fsync_us = std::max(vitals.fsync_us, static_cast<std::int64_t>(stats.log.sync_us_now));
    const auto backup_at_ms =
        std::max(std::to_underlying(disks.data.last_backup), stats.archive ? stats.archive->base_time_ms : 0);
    if (backup_at_ms > 0) vitals.backup_at_ms = backup_at_ms;
    for (const auto& [member, at] : stats.members_heard)
        if (at) vitals.heard.push_back({std::to_underlying(member), std::to_underlying(*at)});
    co_return vitals;
}

boost::asio::awaitable<UnfinishedBackupRequest::Answer> own_unfinished_backup(Services& services) {
    const auto disks = co_await services.disks.read();
    const auto begun = disks.data.last_backup_begun;
    co_return UnfinishedBackupRequest::Answer{begun > disks.data.last_backup ? std::to_underlying(begun) : 0};
}

nlohmann::json vitals_json(const MemberVitals& all, ServerId member) {
    using nlohmann::json;
    if (!all.contains(member)) return nullptr;
    const auto& vitals = all.at(member);
    const auto known = [](std::int64_t value) { return value == Vitals::kUnknown ? json() : json(value); };
    const auto space = [](const Vitals::Space& one) {
        return one.max_bytes <= 0 ? json() : json{{"used_bytes", one.used_bytes}, {"max_bytes", one.max_bytes}};
    };
    return {{"memory", space(vitals.memory)},
            {"tree", space(vitals.tree)},
            {"disk", space(vitals.disk)},
            {"fsync_us", known(vitals.fsync_us)},
            {"disk_slow", has_slow_disk(vitals)},
            {"latency_us", known(vitals.latency_us)},
            {"backup_at_ms", known(vitals.backup_at_ms)}};
}

std::optional<std::int64_t> last_heard_ms(const MemberVitals& all, ServerId member) {
    std::optional<std::int64_t> last;
    for (const auto& [reporter, vitals] : all) {
        for (const auto& heard : vitals.heard)
            if (heard.server == std::to_underlying(member)) last = std::max(last.value_or(0), heard.at_ms);
    }
    return last;
}

std::optional<std::string> slow_disk_warning(const MemberVitals& all) {
    std::string times;
    for (const auto& [member, vitals] : all) {
        if (!has_slow_disk(vitals)) continue;
        times += fmt::format("{}{} ms", times.empty() ? "" : ", ", (vitals.fsync_us + 500) / 1000);
        if (member != ServerId{}) times += fmt::format(" on server {}", std::to_underlying(member));
    }
    if (times.empty()) return std::nullopt;
    return "slow disk: an fsync takes " + times +
           ". Check whether another program uses the disk, or whether it is failing";
}

}  // namespace zabd::admin
