#include "admin/metrics/load_series.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace zabd::admin {
namespace {

std::int64_t period_of(WallTime time, std::int64_t length_ms) {
    return std::to_underlying(time) / length_ms * length_ms;
}

void keep_costliest(SpanLoad& period) {
    constexpr std::size_t kPathsBytesMax = 4096, kClientPathsBytesMax = 256;
    auto& clients = period.clients;
    std::ranges::sort(clients, std::ranges::greater{}, [](const core::ClientLoad& load) { return load.usage.cost; });
    clients.resize(std::min(clients.size(), LoadSeries::kClientsMax));
    clients.shrink_to_fit();
    for (auto& client : clients) keep_busiest(client.used, kClientPathsBytesMax);
    keep_busiest(period.used, kPathsBytesMax);
}

SpanLoad sum_of(const std::vector<const SpanLoad*>& periods) {
    SpanLoad sum;
    std::unordered_map<std::string, std::size_t> places;  // in sum.clients
    for (const auto* period : periods) {
        sum.total += period->total;
        append(sum.used, period->used);
        for (std::size_t stage = 0; stage < kStages.size(); ++stage) sum.stages[stage] += period->stages[stage];
        for (const auto& client : period->clients) {
            const auto [place, added] = places.try_emplace(client.key(), sum.clients.size());
            if (added) {
                sum.clients.push_back(client);
            } else {
                sum.clients[place->second].add(client);
                append(sum.clients[place->second].used, client.used);
            }
        }
    }
    sum.used = joined(std::move(sum.used));
    for (auto& client : sum.clients) client.used = joined(std::move(client.used));
    return sum;
}

}  // namespace

core::PathLoads joined(core::PathLoads loads) {
    std::ranges::sort(loads.paths, {}, &core::PathLoad::path);
    core::PathLoads sum{.complete = loads.complete};
    for (auto& load : loads.paths) {
        if (!sum.paths.empty() && sum.paths.back().path == load.path) {
            sum.paths.back() += load;
        } else {
            sum.paths.push_back(std::move(load));
        }
    }
    return sum;
}

void keep_busiest(core::PathLoads& loads, std::size_t bytes_max) {
    auto& paths = loads.paths;
    std::ranges::stable_sort(paths, std::ranges::greater{}, &core::PathLoad::weight);
    std::size_t kept = 0;
    for (std::size_t bytes = 0; kept < paths.size() && bytes < bytes_max; ++kept)
        bytes += sizeof(core::PathLoad) + paths[kept].path.size();
    loads.complete = loads.complete && kept == paths.size();
    paths.resize(kept);
    paths.shrink_to_fit();
}

void append(core::PathLoads& sum, const core::PathLoads& more) {
    sum.paths.insert(sum.paths.end(), more.paths.begin(), more.paths.end());
    sum.complete = sum.complete && more.complete;
}

void LoadSeries::record(WallTime now, const std::array<core::PeriodLoads, 2>& periods, const AllStages& stages) {
    if (!known_from_) known_from_ = now;
    for (const auto& period : periods) {
        // After a step of the clock, the core may still report a period that is in long_ already.
        const bool aged = std::to_underlying(period.begin) < std::to_underlying(now) - kShortKeptMs;
        if (period.total.requests == 0 || aged) continue;
        auto& kept = short_[std::to_underlying(period.begin)];
        kept.clients = period.clients;
        kept.total = period.total;
        kept.used = period.used;
        keep_costliest(kept);
    }
    record_stages(now, stages);
    age(now);
}

void LoadSeries::record_stages(WallTime now, const AllStages& stages) {
    for (std::size_t stage = 0; stage < kStages.size(); ++stage)
        if (stages[stage].count != stages_before_[stage].count)
            short_[period_of(now, core::kLoadPeriodMs)].stages[stage] += stages[stage].since(stages_before_[stage]);
    stages_before_ = stages;
}

/// After the clock steps backwards, some periods lie in the future. They are dropped when there are too many.
void LoadSeries::age(WallTime now) {
    constexpr std::size_t kShortMax = kShortKeptMs / core::kLoadPeriodMs + 2;
    constexpr std::size_t kLongMax = kLongKeptMs / kLongPeriodMs + 2;
    const auto now_ms = std::to_underlying(now);
    while (!short_.empty() && short_.begin()->first < now_ms - kShortKeptMs) {
        const auto oldest = short_.extract(short_.begin());
        auto& period = long_[period_of(WallTime{oldest.key()}, kLongPeriodMs)];
        period = sum_of({&period, &oldest.mapped()});
        keep_costliest(period);
    }
    long_.erase(long_.begin(), long_.lower_bound(now_ms - kLongKeptMs));
    while (short_.size() > kShortMax) short_.erase(std::prev(short_.end()));
    while (long_.size() > kLongMax) long_.erase(std::prev(long_.end()));
    known_from_ = std::max(*known_from_, WallTime{now_ms - kLongKeptMs});
}

SpanLoad LoadSeries::between(WallTime from, WallTime until) const {
    ZABD_ASSERT(from <= until);
    std::vector<const SpanLoad*> touched;
    for (const auto& [periods, length_ms] :
         {std::pair(&long_, kLongPeriodMs), std::pair(&short_, core::kLoadPeriodMs)}) {
        const auto end = periods->upper_bound(std::to_underlying(until));
        for (auto period = periods->lower_bound(period_of(from, length_ms)); period != end; ++period)
            touched.push_back(&period->second);
    }
    return sum_of(touched);
}

}  // namespace zabd::admin
