// The server's log as JSON lines (zabd.logFormat=json):
// {"time":"2026-01-31T09:30:00.125Z","level":"info","message":"..."}
#pragma once

namespace zabd::program {

/// For all following lines of spdlog's default logger.
void log_as_json();

}  // namespace zabd::program
