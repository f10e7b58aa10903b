#include "server/data/disk_full_retry.hpp"

#include "server/system/held_signals.hpp"
#include "server/system/server_log.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>

namespace zabd::server {

Result<void> DiskFullRetry::run(std::string_view purpose, const std::function<Result<void>()>& attempt) {
    using std::chrono::steady_clock;
    constexpr Millis kPauseMin{1000};
    constexpr int kPausePerAttempt = 4;
    const bool waits = config_.ensemble || storage::real_file_system().exists(config_.layout().format()).value_or(true);
    auto began = steady_clock::now();
    auto done = attempt();
    const auto full = [&] { return !done && done.error().code == ErrorKind::kNoSpace; };
    if (!waits || !full()) return done;

    HeldSignals signals;
    const ServiceManager::TimeoutExtension extension(service_manager_);
    const auto line = full_disk_line(config_, purpose, done.error());
    log_error("{}", line);
    service_manager_.status(line);
    while (full()) {
        const auto took = std::chrono::duration_cast<Millis>(steady_clock::now() - began);
        if (signals.await_stop(std::max(kPauseMin, kPausePerAttempt * took))) break;
        began = steady_clock::now();
        done = attempt();
    }
    if (done) log_info("disk has space again");
    stopped_ = signals.stop_requested();
    if (stopped_) log_info("asked to stop while waiting for disk space");
    return done;
}

std::string full_disk_line(const config::Config& config, std::string_view purpose, const Error& error) {
    const auto other = config.log_dir == config.data_dir ? "" : " here or in " + config.log_dir.string();
    return fmt::format("disk full directory={}: free some space{}. This server waits to {} ({})",
                       config.data_dir.string(), other, purpose, error.where);
}

}  // namespace zabd::server
