#include "server/system/server_log.hpp"

#include "base/assert.hpp"

#include <nlohmann/json.hpp>
#include <pthread.h>
#include <spdlog/async.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>

namespace zabd::server {
namespace {

constexpr const char* kName = "zabd";
constexpr const char* kPattern = "%Y-%m-%dT%H:%M:%S.%e %^%l%$ %v";
constexpr std::chrono::seconds kReportInterval{1};  // a slow reader would otherwise get a report with each line

struct LevelRow {
    std::string_view name;
    spdlog::level::level_enum of_spdlog;
};
/// In the order of LogLevel.
constexpr std::array<LevelRow, 6> kLevels{{
    {"trace", spdlog::level::trace},
    {"debug", spdlog::level::debug},
    {"info", spdlog::level::info},
    {"warn", spdlog::level::warn},
    {"error", spdlog::level::err},
    {"off", spdlog::level::off},
}};

const LevelRow& row_of(LogLevel level) { return kLevels.at(std::to_underlying(level)); }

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

/// The message as a JSON string. Bytes that are no UTF-8 become U+FFFD.
class QuotedMessage final : public spdlog::custom_flag_formatter {
public:
    void format(const spdlog::details::log_msg& line, const std::tm&, spdlog::memory_buf_t& out) override {
        const nlohmann::json message = std::string(line.payload.begin(), line.payload.end());
        const auto text = message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
        out.append(text.data(), text.data() + text.size());
    }
    [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<QuotedMessage>();
    }
};

/// The main thread handles signals. On the logging thread they would interrupt a write, and the line would be lost.
void block_signals() {
    sigset_t all;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, nullptr);
}

}  // namespace

std::string_view log_level_name(LogLevel level) { return row_of(level).name; }

std::optional<LogLevel> parse_log_level(std::string_view name) {
    const auto* row = std::ranges::find(kLevels, name, &LevelRow::name);
    if (row == kLevels.end()) return std::nullopt;
    return static_cast<LogLevel>(row - kLevels.begin());
}

LogLevel log_level() {
    const auto* row = std::ranges::find(kLevels, spdlog::get_level(), &LevelRow::of_spdlog);
    ZABD_ASSERT(row != kLevels.end());
    return static_cast<LogLevel>(row - kLevels.begin());
}

void set_log_level(LogLevel level) { spdlog::set_level(row_of(level).of_spdlog); }

void write_log(LogLevel level, fmt::string_view format, fmt::format_args arguments) {
    const auto of_spdlog = row_of(level).of_spdlog;
    if (!spdlog::should_log(of_spdlog)) return;
    const auto line = fmt::vformat(format, arguments);
    spdlog::default_logger_raw()->log(of_spdlog, spdlog::string_view_t(line));
}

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

void log_as_json() {
    auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
    formatter->add_flag<QuotedMessage>('*').set_pattern(
        R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%*})");
    spdlog::set_formatter(std::move(formatter));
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
