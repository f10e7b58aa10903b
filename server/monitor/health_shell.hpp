// Completes the core's health record with the warnings that need files, sockets or a date: certificates, the archive,
// free disk space, closed ports, files that hang, server lines that are not in force, and whether the server could
// restart now.
//
// Files are checked on other threads, and only when somebody asks for the record. The answer does not wait: it
// has the last results, and says that a check is running. A check that hangs holds up no other one.
//
// Threads   the core thread only.
#pragma once

#include "base/result.hpp"
#include "base/system/background_call.hpp"
#include "config/config.hpp"
#include "config/config_file.hpp"
#include "server/feed/server_stats.hpp"
#include "server/monitor/credential_expiry.hpp"
#include "wire/health_record.hpp"

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace zabd::server {

class HealthShell {
public:
    /// Whether a new process would start and work with this configuration. Called on another thread, and must not
    /// throw.
    using RestartCheck = std::function<Result<void>(const config::Config&)>;
    /// Ports that are configured but not listening.
    struct ClosedPorts {
        bool for_clients = false;
        bool for_members = false;
    };

    explicit HealthShell(const config::Config& config) : config_(config) {}

    void set_restart_check(RestartCheck check, config::Reread reread) {
        restart_check_ = std::move(check);
        reread_ = std::move(reread);
    }
    /// Begins a check of the files if the last one is older than `age_max`.
    void complete(wire::HealthRecord& record, const ServerStats& stats, ClosedPorts closed, Millis age_max);
    void warn_of_credentials(wire::HealthRecord& record, const core::Inspector& member);
    /// Call it before the data directory is closed, because a check probes its lock. Waits only briefly for a check
    /// that hangs.
    void stop();

private:
    struct Files {
        std::optional<std::chrono::steady_clock::time_point> checked_at{};
        std::vector<wire::HealthRecord::Warning> warnings{};
        std::string restart_error{};  // for the log only, because it names files
    };
    /// A check that is repeated, one call at a time.
    struct Check {
        std::optional<BackgroundCall<Files>> running{};
        Files last{};

        void collect();
        [[nodiscard]] bool is_due(Millis age_max) const;
    };

    void begin_checks(const ServerStats& stats, Millis age_max);
    void add_file_warnings(wire::HealthRecord& record) const;

    const config::Config& config_;
    RestartCheck restart_check_;
    config::Reread reread_;
    Check data_space_;
    Check log_space_;
    Check restart_;
    CredentialExpiry credential_expiry_;
};

}  // namespace zabd::server
