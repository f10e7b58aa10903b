// The server's own log, on standard error. It hides spdlog, which would compile all of fmt's formatting in each caller.
//
// Threads   Any thread may log, and none waits for the reader of standard error: a thread of spdlog writes the lines.
// Bounds    At most kLogLinesWaitingMax lines wait in memory. If the reader does not keep up, the oldest are dropped.
//           When lines flow again, one of them says how many are missing.
// Errors    fatal() (base/assert.hpp) does not use this log, so its text is printed although the process ends at once.
#pragma once

#include <fmt/format.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace zabd::server {

inline constexpr std::size_t kLogLinesWaitingMax = 4096;

enum class LogLevel : std::uint8_t { kTrace, kDebug, kInfo, kWarning, kError, kOff };

/// "trace", "debug", "info", "warn", "error" or "off".
[[nodiscard]] std::string_view log_level_name(LogLevel level);
[[nodiscard]] std::optional<LogLevel> parse_log_level(std::string_view name);

/// Lines below this level are neither formatted nor written.
[[nodiscard]] LogLevel log_level();
void set_log_level(LogLevel level);

void write_log(LogLevel level, fmt::string_view format, fmt::format_args arguments);

template <class... Args>
void log_debug(fmt::format_string<Args...> format, Args&&... arguments) {
    write_log(LogLevel::kDebug, format, fmt::make_format_args(arguments...));
}
template <class... Args>
void log_info(fmt::format_string<Args...> format, Args&&... arguments) {
    write_log(LogLevel::kInfo, format, fmt::make_format_args(arguments...));
}
template <class... Args>
void log_warning(fmt::format_string<Args...> format, Args&&... arguments) {
    write_log(LogLevel::kWarning, format, fmt::make_format_args(arguments...));
}
template <class... Args>
void log_error(fmt::format_string<Args...> format, Args&&... arguments) {
    write_log(LogLevel::kError, format, fmt::make_format_args(arguments...));
}

/// Logs from the calling thread, for programs that end soon. Call it first.
void set_up_log();
/// From now on no thread waits for the log. The level stays as it is.
void log_in_background();
/// From now on each line is a JSON object: {"time":"2026-01-31T09:30:00.125Z","level":"info","message":"..."}
void log_as_json();
/// Writes all lines that wait; nothing can be logged afterwards. False: nobody read them within `max`, and the caller
/// must end the process with std::_Exit, because a normal end would wait for them.
[[nodiscard]] bool end_log(std::chrono::milliseconds max);

/// Lines that were dropped since the start.
[[nodiscard]] std::uint64_t log_lines_dropped();

}  // namespace zabd::server
