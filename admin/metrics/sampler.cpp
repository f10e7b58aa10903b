#include "admin/metrics/sampler.hpp"

#include "base/assert.hpp"
#include "server/system/process.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using std::chrono::steady_clock;

/// Increase of a counter. If it went down, it was reset in between.
std::uint64_t increase(std::uint64_t before, std::uint64_t now) { return now < before ? now : now - before; }

struct Delay {
    std::uint64_t count = 0;
    std::uint64_t sum = 0;
};

/// `max_recent` covers the last one or two seconds, so it may be the maximum of the second before.
void set_delays(const Delay& before, const Delay& now, std::uint64_t max_recent, std::optional<double>& average,
                std::optional<double>& max) {
    const auto count = increase(before.count, now.count);
    if (count == 0) return;
    average = static_cast<double>(increase(before.sum, now.sum)) / static_cast<double>(count);
    max = std::max(static_cast<double>(max_recent), *average);
}

Reading read(const server::QueryContext& context) {
    return {.taken = steady_clock::now(),
            .at = server::wall_now(),
            .status = context.core().inspect().status(),
            .stats = context.stats(),
            .loads = context.core().inspect().client_loads()};
}

}  // namespace

Sample sample_of(const Reading& before, const Reading& now) {
    const auto& was = before.status;
    const auto& is = now.status;
    const auto seconds = std::chrono::duration<double>(now.taken - before.taken).count();
    ZABD_ASSERT(seconds > 0);
    const auto rate = [&](std::uint64_t from, std::uint64_t to) {
        return static_cast<double>(increase(from, to)) / seconds;
    };
    const auto delay = [](const core::Traffic& traffic) { return Delay{traffic.requests, traffic.latency_ms_sum}; };
    const auto sync = [](const server::ServerStats& stats) { return Delay{stats.log.syncs, stats.log.sync_us_sum}; };
    Sample sample;
    sample.at = now.at;
    sample.state = is.state;
    sample.serving = is.serving;
    sample.leader = is.leader;
    sample.epoch = is.epoch;
    sample.zxid = is.zxid_applied;
    sample.ops = rate(was.traffic.requests, is.traffic.requests);
    sample.sync_rate = rate(before.stats.log.syncs, now.stats.log.syncs);
    // In a new epoch the counter starts again at 0, so its value is the number of transactions applied in that epoch.
    sample.zxid_rate = rate(was.zxid_applied.counter(), is.zxid_applied.counter());
    set_delays(delay(was.traffic), delay(is.traffic), is.latency_ms_max_recent, sample.latency_avg_ms,
               sample.latency_max_ms);
    set_delays(sync(before.stats), sync(now.stats), now.stats.log.sync_us_max_recent, sample.sync_avg_us,
               sample.sync_max_us);
    sample.outstanding = is.outstanding;
    sample.connections = is.connected_sessions;
    sample.nodes = is.nodes;
    sample.sessions = is.sessions;
    sample.watches = is.watches;
    return sample;
}

MetricsPoint point_of(const Sample& sample) {
    const auto rate = [](double value) { return static_cast<float>(value); };
    const auto delay = [](const std::optional<double>& value) {
        return value ? static_cast<float>(*value) : MetricsPoint::kNone;
    };
    const auto count = [](std::uint64_t value) {
        return static_cast<std::uint32_t>(std::min<std::uint64_t>(value, std::numeric_limits<std::uint32_t>::max()));
    };
    return {.begin = static_cast<std::int64_t>(sample.at) / 1000,
            .seconds = 1,
            .ops = rate(sample.ops),
            .zxid_rate = rate(sample.zxid_rate),
            .sync_rate = rate(sample.sync_rate),
            .latency_avg_ms = delay(sample.latency_avg_ms),
            .latency_max_ms = delay(sample.latency_max_ms),
            .sync_avg_us = delay(sample.sync_avg_us),
            .sync_max_us = delay(sample.sync_max_us),
            .outstanding = count(sample.outstanding),
            .connections = count(sample.connections),
            .nodes = count(sample.nodes),
            .sessions = count(sample.sessions),
            .watches = count(sample.watches)};
}

Sampler::Sampler(asio::io_context& io, server::Queries& queries, TimeSeriesFile& file, const StageHistograms& stages)
    : io_(io), queries_(queries), timer_(io), file_(file), stages_(stages), alive_(std::make_shared<Sampler*>(this)) {}

Sampler::~Sampler() { *alive_ = nullptr; }

void Sampler::start() {
    if (std::exchange(running_, true)) return;
    file_.open(history_);
    request_reading();
    wait();
}

void Sampler::stop() {
    running_ = false;
    timer_.cancel();
}

void Sampler::wait() {
    // Sample in the middle of the next wall-clock second, so that jitter does not put two samples into one second.
    using namespace std::chrono_literals;
    const auto now = std::chrono::system_clock::now();
    timer_.expires_after(std::chrono::floor<std::chrono::seconds>(now) + 1500ms - now);
    timer_.async_wait([this](const boost::system::error_code& error) {
        if (error || !running_) return;
        request_reading();
        wait();
    });
}

void Sampler::request_reading() {
    if (std::exchange(asking_, true)) return;  // the server has not answered the last query yet: leave a gap
    queries_.ask([this, alive = alive_, executor = io_.get_executor()](server::QueryContext& context) {
        asio::post(executor, [this, alive, reading = read(context)]() mutable {
            if (*alive) add_reading(std::move(reading));
        });
    });
}

void Sampler::add_reading(Reading now) {
    asking_ = false;
    loads_.record(now.at, now.loads, stages_.all());
    const auto before = std::exchange(reading_, std::move(now));
    if (!before || before->taken >= reading_->taken) return;
    newest_ = sample_of(*before, *reading_);
    waiters_.wake_all();
    for (const auto& changed : history_.add(point_of(*newest_))) file_.write(changed);
}

}  // namespace zabd::admin
