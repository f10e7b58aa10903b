// Samples this server's counters every second into its metrics history (time_series.hpp) and its load history
// (load_series.hpp).
//
// Threads   Used on the admin thread only. The arguments of the constructor must outlive the object.
//
// - Only the metrics history survives a restart.
// - There is no sample for a second in which the server was too busy to answer, did not run, or the machine was
//   suspended.
#pragma once

#include "admin/metrics/load_series.hpp"
#include "admin/metrics/time_series.hpp"
#include "admin/metrics/time_series_file.hpp"
#include "admin/waiting/wait_list.hpp"
#include "core/core.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/steady_timer.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>

namespace zabd::admin {

/// The metrics of one second. Rates and averages cover the second; the rest are gauges at its end.
struct Sample {
    WallTime at{};
    core::ServerState state = core::ServerState::kStandalone;
    bool serving = false;
    std::optional<ServerId> leader;
    Epoch epoch = 0;
    Zxid zxid;
    double ops = 0;                        // requests answered per second
    double zxid_rate = 0;                  // transactions applied per second
    double sync_rate = 0;                  // fsyncs of the log per second
    std::optional<double> latency_avg_ms;  // nullopt: no request was answered
    std::optional<double> latency_max_ms;  // nullopt: no request was answered
    std::optional<double> sync_avg_us;     // fsync of the log; nullopt: there was none
    std::optional<double> sync_max_us;
    std::uint64_t outstanding = 0;
    std::uint64_t connections = 0;
    std::uint64_t nodes = 0;
    std::uint64_t sessions = 0;
    std::uint64_t watches = 0;
};

/// The server's counters, which count from its start or from srst, at one moment. A Sample is made of two readings.
struct Reading {
    std::chrono::steady_clock::time_point taken{};
    WallTime at{};
    core::Status status;
    server::ServerStats stats;
    std::array<core::PeriodLoads, 2> loads{};
};
[[nodiscard]] Sample sample_of(const Reading& before, const Reading& now);
[[nodiscard]] MetricsPoint point_of(const Sample& sample);

class Sampler {
public:
    Sampler(boost::asio::io_context& io, server::Queries& queries, TimeSeriesFile& file, const StageHistograms& stages);
    ~Sampler();
    Sampler(const Sampler&) = delete;
    Sampler& operator=(const Sampler&) = delete;

    /// Loads the history of earlier runs, and takes a sample every second until stop().
    void start();
    void stop();

    /// nullopt: there is no sample yet.
    [[nodiscard]] const std::optional<Sample>& newest() const { return newest_; }
    /// Woken by each new sample.
    [[nodiscard]] WaitList& waiters() { return waiters_; }
    [[nodiscard]] const TimeSeries& history() const { return history_; }
    [[nodiscard]] const LoadSeries& loads() const { return loads_; }

private:
    void wait();
    void request_reading();
    void add_reading(Reading now);

    boost::asio::io_context& io_;
    server::Queries& queries_;
    boost::asio::steady_timer timer_;
    bool running_ = false;
    bool asking_ = false;  // a query for the next reading is queued
    std::optional<Reading> reading_;
    std::optional<Sample> newest_;
    WaitList waiters_;
    TimeSeries history_;
    TimeSeriesFile& file_;
    const StageHistograms& stages_;
    LoadSeries loads_;
    std::shared_ptr<Sampler*> alive_;  // points to nullptr after destruction, for answers that arrive later
};

}  // namespace zabd::admin
