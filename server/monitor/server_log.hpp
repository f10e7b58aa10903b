// The server's own log, on standard error, through spdlog's default logger.
//
// Threads   Any thread may log, and none waits for the reader of standard error: a thread of spdlog writes the lines.
// Bounds    At most kLogLinesWaitingMax lines wait in memory. If the reader does not keep up, the oldest are dropped.
//           When lines flow again, one of them says how many are missing.
// Fatal     fatal() (base/assert.hpp) does not use this log, so its text is printed although the process ends at once.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace zabd::server {

inline constexpr std::size_t kLogLinesWaitingMax = 4096;

/// Logs from the calling thread, for programs that end soon. Call it first.
void set_up_log();
/// From now on no thread waits for the log. The level stays as it is.
void log_in_background();
/// Writes all lines that wait; nothing can be logged afterwards. False: nobody read them within `max`, and the caller
/// must end the process with std::_Exit, because a normal end would wait for them.
[[nodiscard]] bool end_log(std::chrono::milliseconds max);

/// Lines that were dropped since the start.
[[nodiscard]] std::uint64_t log_lines_dropped();

}  // namespace zabd::server
