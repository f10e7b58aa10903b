// Turns the core's events into log lines, and counts how often clients run into each limit.
//
// Threads   the core thread only.
// Bounds    Slow requests are logged ten times a second at most: a hanging disk makes every request slow. Clients that
//           are refused again and again are counted instead (rate_limited_log.hpp).
#pragma once

#include "config/config.hpp"
#include "core/core.hpp"
#include "net/client_server.hpp"
#include "server/feed/server_stats.hpp"
#include "server/monitor/rate_limited_log.hpp"

#include <chrono>

namespace zabd::server {

class EventLog {
public:
    /// The arguments must outlive the object.
    EventLog(const config::Config& config, RateLimitedLog& warnings) : config_(config), warnings_(warnings) {}

    /// `applied`: the last transaction in this server's tree.
    void write(const core::Event& event, Zxid applied);
    void write(const core::LimitHit& hit);
    void write(const net::Refusal& refusal);
    [[nodiscard]] const LimitHits& limit_hits() const { return limit_hits_; }

private:
    [[nodiscard]] bool may_log_slow_request();

    const config::Config& config_;
    RateLimitedLog& warnings_;
    LimitHits limit_hits_{};
    std::chrono::steady_clock::time_point second_began_{};
    unsigned slow_requests_ = 0;  // logged since then
};

}  // namespace zabd::server
