// One run of the health check of `register`: a line for /bin/sh, which passes if it exits with 0.
//
// Use       A JobSignals must exist, whose handler of SIGCHLD reaps the check's processes.
// Bounds    The check has a process group of its own. That is killed when the check ends, at the time limit, when the
//           caller is cancelled, and when zabctl dies.
//
// It has zabctl's standard error, and neither input nor output.
#pragma once

#include "base/time.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>

namespace zabd::zabctl {

/// Why the check has failed, such as "exit code 7". Empty: it has passed.
boost::asio::awaitable<std::string> run_health_check(std::string line, Millis limit);

}  // namespace zabd::zabctl
