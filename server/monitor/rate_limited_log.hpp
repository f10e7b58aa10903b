// Logs warnings that may come in floods, at the rate that LogRateLimiter allows.
//
// Threads   the core thread only.
#pragma once

#include "base/time.hpp"
#include "server/monitor/log_rate_limiter.hpp"
#include "server/system/server_log.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace zabd::server {

class RateLimitedLog {
public:
    /// `text` must return text from outside already escaped (printable() in base/text.hpp).
    void warn(LogTopic kind, std::string_view subject, const std::function<std::string()>& text) {
        if (const auto line = limit_.add(kind, subject, instant_of(std::chrono::steady_clock::now()), text))
            log_warning("{}", *line);
    }
    /// Logs the counts that are due. Call it about every tick.
    void log_counts() {
        for (const auto& line : limit_.due(instant_of(std::chrono::steady_clock::now()))) log_warning("{}", line);
    }

private:
    LogRateLimiter limit_;
};

}  // namespace zabd::server
