#include "server/monitor/server_log.hpp"

#include <pthread.h>
#include <spdlog/async.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <csignal>
#include <future>
#include <memory>
#include <thread>
#include <utility>

namespace zabd::server {
namespace {

constexpr const char* kName = "zabd";
constexpr const char* kPattern = "%Y-%m-%dT%H:%M:%S.%e %^%l%$ %v";
constexpr std::chrono::seconds kReportInterval{1};  // a slow reader would otherwise get a report with each line

/// Reports dropped lines where they are missing: before the oldest line that is left.
class BackgroundSink final : public spdlog::sinks::stderr_color_sink_mt {
    using Base = spdlog::sinks::stderr_color_sink_mt;

public:
    explicit BackgroundSink(spdlog::details::thread_pool& queue) : queue_(queue) {}

    void log(const spdlog::details::log_msg& line) override {
        report_dropped();
        Base::log(line);
    }

private:
    void report_dropped() {
        const auto dropped = queue_.overrun_counter();
        const auto now = std::chrono::steady_clock::now();
        if (dropped == reported_ || now < report_due_) return;
        const auto text = fmt::format("log: dropped lines count={} total={}: nobody read standard error in time",
                                      dropped - reported_, dropped);
        Base::log({kName, spdlog::level::warn, text});
        reported_ = dropped;
        report_due_ = now + kReportInterval;
    }

    spdlog::details::thread_pool& queue_;  // calls this object, so it exists
    std::size_t reported_ = 0;
    std::chrono::steady_clock::time_point report_due_;
};

/// The main thread handles signals. On the logging thread they would interrupt a write, and the line would be lost.
void block_signals() {
    sigset_t all;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
}

}  // namespace

void set_up_log() {
    spdlog::set_default_logger(spdlog::stderr_color_mt(kName));
    spdlog::set_pattern(kPattern);
}

void log_in_background() {
    const auto level = spdlog::get_level();
    spdlog::init_thread_pool(kLogLinesWaitingMax, 1, block_signals);
    const auto queue = spdlog::thread_pool();
    spdlog::set_default_logger(std::make_shared<spdlog::async_logger>(
        kName, std::make_shared<BackgroundSink>(*queue), queue, spdlog::async_overflow_policy::overrun_oldest));
    spdlog::set_pattern(kPattern);
    spdlog::set_level(level);
}

bool end_log(std::chrono::milliseconds max) {
    std::promise<void> written;
    auto done = written.get_future();
    std::thread writer([written = std::move(written)]() mutable {
        spdlog::shutdown();  // waits until the queue is empty
        written.set_value();
    });
    const bool in_time = done.wait_for(max) == std::future_status::ready;
    in_time ? writer.join() : writer.detach();
    return in_time;
}

std::uint64_t log_lines_dropped() {
    const auto queue = spdlog::thread_pool();
    return queue ? queue->overrun_counter() : 0;
}

}  // namespace zabd::server
