#include "admin/metrics/time_series.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace zabd::admin {
namespace {

/// The average of two averages, each over `weight` of what it counts. An average over nothing does not count.
float weighted_average(float one, float weight, float other, float other_weight) {
    if (std::isnan(other) || other_weight == 0) return one;
    if (std::isnan(one) || weight == 0) return other;
    return (one * weight + other * other_weight) / (weight + other_weight);
}

std::int64_t floor_to(Interval interval, std::int64_t second) { return second - second % std::to_underlying(interval); }

std::size_t slot_of(Interval interval, std::int64_t begin) {
    const auto number = static_cast<std::size_t>(begin / std::to_underlying(interval));
    return interval == Interval::kSecond ? number % TimeSeries::kSeconds
                                         : TimeSeries::kSeconds + number % TimeSeries::kMinutes;
}

}  // namespace

void MetricsPoint::merge(const MetricsPoint& other) {
    const auto weight = static_cast<float>(seconds);
    const auto other_weight = static_cast<float>(other.seconds);
    latency_avg_ms = weighted_average(latency_avg_ms, ops * weight, other.latency_avg_ms, other.ops * other_weight);
    sync_avg_us = weighted_average(sync_avg_us, sync_rate * weight, other.sync_avg_us, other.sync_rate * other_weight);
    latency_max_ms = std::fmax(latency_max_ms, other.latency_max_ms);  // ignores kNone
    sync_max_us = std::fmax(sync_max_us, other.sync_max_us);
    for (const auto rate : {&MetricsPoint::ops, &MetricsPoint::zxid_rate, &MetricsPoint::sync_rate})
        this->*rate = weighted_average(this->*rate, weight, other.*rate, other_weight);
    for (const auto count : {&MetricsPoint::outstanding, &MetricsPoint::connections, &MetricsPoint::nodes,
                             &MetricsPoint::sessions, &MetricsPoint::watches})
        this->*count = std::max(this->*count, other.*count);
    seconds += other.seconds;
}

std::array<TimeSeries::Entry, 2> TimeSeries::add(const MetricsPoint& second) {
    const auto begin = floor_to(Interval::kMinute, second.begin);
    auto minute = second;
    minute.begin = begin;
    if (auto before = find(Interval::kMinute, begin)) {
        before->merge(second);
        minute = *before;
    }
    const std::array<Entry, 2> changed{Entry{slot_of(Interval::kSecond, second.begin), second},
                                       Entry{slot_of(Interval::kMinute, begin), minute}};
    for (const auto& [slot, point] : changed) points_.insert_or_assign(slot, point);
    return changed;
}

bool TimeSeries::restore(const Entry& stored) {
    const auto& [slot, point] = stored;
    const auto interval = slot < kSeconds ? Interval::kSecond : Interval::kMinute;
    if (point.seconds == 0 || point.begin < 0 || floor_to(interval, point.begin) != point.begin) return false;
    if (slot_of(interval, point.begin) != slot) return false;
    points_.insert_or_assign(slot, point);
    return true;
}

std::vector<std::optional<MetricsPoint>> TimeSeries::rows(Interval interval, std::size_t count,
                                                          std::int64_t until) const {
    std::vector<std::optional<MetricsPoint>> rows;
    const auto length = std::to_underlying(interval);
    const auto last = floor_to(interval, until);
    for (auto begin = last - static_cast<std::int64_t>(count - 1) * length; begin <= last; begin += length) {
        auto row = interval == Interval::kHour ? find_hour(begin) : find(interval, begin);
        if (row || !rows.empty()) rows.push_back(row);
    }
    return rows;
}

std::optional<MetricsPoint> TimeSeries::find(Interval interval, std::int64_t begin) const {
    if (begin < 0) return std::nullopt;
    const auto found = points_.find(slot_of(interval, begin));
    if (found == points_.end() || found->second.begin != begin) return std::nullopt;
    return found->second;
}

std::optional<MetricsPoint> TimeSeries::find_hour(std::int64_t begin) const {
    std::optional<MetricsPoint> hour;
    for (auto at = begin; at < begin + std::to_underlying(Interval::kHour); at += 60) {
        const auto minute = find(Interval::kMinute, at);
        if (!minute) continue;
        hour ? hour->merge(*minute) : void(hour = minute);
    }
    if (hour) hour->begin = begin;
    return hour;
}

}  // namespace zabd::admin
