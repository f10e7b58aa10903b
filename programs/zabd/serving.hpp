// Runs the server in this process: from opening its data until it shuts down, or until a hot restart replaces it.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "config/config_file.hpp"
#include "server/system/service_manager.hpp"

#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <vector>

namespace zabd::programs {

/// Runs work that may hang and need not finish: above all, destroying a server that has closed its ports and data.
///
/// Destructors join threads, and a thread may hang: in the directory of the archive or the audit log, in a name server,
/// in a KDC. Neither the next runtime, nor another process, nor the end of this one must wait for that.
class BackgroundCleanup {
public:
    /// Calls `work` on a thread of its own.
    void add(std::move_only_function<void()> work);
    /// False: some work is still running after `max`. The process can then only end by std::_Exit.
    bool await(std::chrono::milliseconds max);

private:
    std::vector<std::future<void>> pending_;
};

struct ServingOptions {
    bool take_over = false;              // hot restart, if a process already serves this data directory
    std::vector<std::string> arguments;  // of this process, with which SIGUSR2 spawns the new one
    server::ServiceManager service_manager{};
    config::Reread reread{};
};

/// Logs the error and returns the exit code: that of a bad configuration if it is one, else `code`.
int fail(const Error& error, int code);

/// Returns the exit code.
int serve(const config::Config& config, const ServingOptions& options, BackgroundCleanup& cleanup);

}  // namespace zabd::programs
