// Reports the server's state to the service manager, systemd, by the protocol of sd_notify(3), in which each message is
// one datagram to the socket that NOTIFY_SOCKET names. Without that variable nothing is sent.
//
// Why       libsystemd's sd_notify() would block the core thread for as long as the manager's queue is full.
// Threads   any.
// Time      A message that the manager does not take within a moment is lost, rather than that the server waits for it.
#pragma once

#include "base/system/worker.hpp"
#include "config/jvm_flags.hpp"

#include <sys/types.h>

#include <chrono>
#include <string>
#include <string_view>

namespace zabd::server {

class ServiceManager {
public:
    /// Without a service manager: all calls do nothing.
    ServiceManager() = default;
    /// `environment` has NOTIFY_SOCKET, and WATCHDOG_USEC with WATCHDOG_PID if the manager expects ping_watchdog().
    explicit ServiceManager(const config::GetEnvironment& environment);

    /// This process serves clients. From now on it is the service's main process, whichever was it before.
    void ready() const;
    /// What an operator sees in `systemctl status`.
    void status(std::string_view text) const;
    /// A reload or a hot restart has begun. It lasts until either process calls ready().
    void reloading() const;
    void stopping() const;
    /// Reports that the core thread is alive. The messages are rate-limited, so it may be called often.
    void ping_watchdog();

    /// True: the manager started this process without NOTIFY_SOCKET, so the service ends when this process exits.
    [[nodiscard]] bool lacks_notify_socket() const { return lacks_notify_socket_; }
    /// Makes `process` the main process. The manager may accept this message only from the current main process.
    void set_main_process(pid_t process) const;
    /// False: the process is not one of the service's, so the manager would lose track of the server after a hot
    /// restart.
    [[nodiscard]] bool tracks(pid_t process) const;

    /// Extends the manager's timeouts while it exists: for a start that reads much data, or a shutdown that writes
    /// much.
    class TimeoutExtension {
    public:
        explicit TimeoutExtension(const ServiceManager& manager);

    private:
        Worker worker_{Worker::AtEnd::kDrain};
    };

private:
    void send(std::string_view message) const;

    std::string socket_;  // as in sockaddr_un; empty: there is no manager
    bool lacks_notify_socket_ = false;
    std::chrono::microseconds watchdog_interval_{0};
    std::chrono::steady_clock::time_point watchdog_due_;
};

}  // namespace zabd::server
