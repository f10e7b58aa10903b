// Retries a step of the start while the disk is full.
//
// Rules     Every member retries, and so does a standalone server that has data. The first start of a standalone server
//           fails: nobody depends on it yet, and the person who starts it sees the error at once.
// Time      A pause lasts a second, or four times as long as the attempt took, because an attempt may read all data.
// Effects   The log gets one line when the wait begins and one when it ends. The service manager gets a status.
//           SIGTERM and SIGINT end the wait.
#pragma once

#include "base/result.hpp"
#include "config/config.hpp"
#include "server/system/service_manager.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace zabd::server {

class DiskFullRetry {
public:
    /// The references must outlive the object.
    DiskFullRetry(const config::Config& config, const ServiceManager& service_manager)
        : config_(config), service_manager_(service_manager) {}

    /// Returns the result of the last attempt. `purpose` continues "waits to".
    Result<void> run(std::string_view purpose, const std::function<Result<void>()>& attempt);
    /// A signal came during a wait, so the process shall end.
    [[nodiscard]] bool stopped() const { return stopped_; }

private:
    const config::Config& config_;
    const ServiceManager& service_manager_;
    bool stopped_ = false;
};

/// The line for the log when a server begins to wait after `error`. `purpose` continues "waits to".
[[nodiscard]] std::string full_disk_line(const config::Config& config, std::string_view purpose, const Error& error);

}  // namespace zabd::server
