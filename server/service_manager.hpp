// Tells the service manager, systemd, how this server is: the protocol of sd_notify(3), in which each message is one
// datagram to the socket that NOTIFY_SOCKET names. Without that variable nothing is sent.
//
// Threads   any.
// Blocking  a message that the manager does not take within a moment is lost, rather than that the server waits for it.
#pragma once

#include "server/config/jvm_flags.hpp"

#include <sys/types.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace zabd::server {

class ServiceManager {
public:
    /// There is none.
    ServiceManager() = default;
    /// `environment` has NOTIFY_SOCKET, and WATCHDOG_USEC with WATCHDOG_PID if the manager wants to hear ping_watchdog().
    explicit ServiceManager(const GetEnvironment& environment);

    /// This process serves clients. From now on it is the service's main process, whichever was it before.
    void ready() const;
    /// What an operator sees in `systemctl status`.
    void status(std::string_view text) const;
    /// Something changes in this process, or another one takes its place: until ready(), of either.
    void reloading() const;
    void stopping() const;
    /// The core thread does its work. Call it as often as you like; few calls send something.
    void ping_watchdog();

    /// True: the manager has begun this process, but does not hear it, so the service ends with it.
    [[nodiscard]] bool lacks_notify_socket() const { return lacks_notify_socket_; }
    /// Another process is the main one from now on. A manager may hear only the one that is so far.
    void set_main_process(pid_t process) const;
    /// False: the process is not one of the service's, so the manager would lose sight of a server that it runs.
    [[nodiscard]] bool tracks(pid_t process) const;

    /// While it exists, the manager waits: for a start that reads much data, or an end that writes much.
    class TimeoutExtension {
    public:
        explicit TimeoutExtension(const ServiceManager& manager);

    private:
        std::mutex mutex_;
        std::condition_variable_any ending_;
        std::jthread thread_;
    };

private:
    void send(std::string_view message) const;

    std::string socket_;  // as in sockaddr_un; empty: there is no manager
    bool lacks_notify_socket_ = false;
    std::chrono::microseconds watchdog_interval_{0};
    std::chrono::steady_clock::time_point watchdog_due_;
};

}  // namespace zabd::server
