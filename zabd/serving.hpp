// A server's life in this process: from opening its data to its end, or until another process has taken its place.
#pragma once

#include "base/result.hpp"
#include "server/config/config.hpp"
#include "server/config/config_file.hpp"
#include "server/service_manager.hpp"
#include "zabd/background_cleanup.hpp"

#include <string>
#include <vector>

namespace zabd::program {

struct ServingOptions {
    bool take_over = false;              // from the process that serves this data directory, if there is one
    std::vector<std::string> arguments;  // of this process, with which SIGUSR2 begins another one
    server::ServiceManager service_manager{};
    server::Reread reread{};
};

/// Logs the error and returns the exit code: that of a bad configuration if it is one, else `code`.
int fail(const Error& error, int code);

/// Returns the exit code.
int serve(const server::Config& config, const ServingOptions& options, BackgroundCleanup& cleanup);

}  // namespace zabd::program
