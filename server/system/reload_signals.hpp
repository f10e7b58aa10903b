// Handles the signals that do not stop the server: SIGHUP, SIGUSR2 for a hot restart, and SIGCHLD from the new process.
//
// Time      The new process is killed if this server still runs after `timeout`. A preload gets the same time again.
// Threads   the core thread only. Signals that come before start() wait for it.
#pragma once

#include "base/result.hpp"
#include "server/system/service_manager.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <csignal>
#include <functional>

namespace zabd::server {

class ReloadSignals {
public:
    /// The references must outlive the object.
    ReloadSignals(boost::asio::io_context& io, const ServiceManager& service_manager, std::chrono::milliseconds timeout)
        : service_manager_(service_manager),
          timeout_(timeout),
          hangups_(io, SIGHUP),
          restarts_(io, SIGUSR2),
          children_(io, SIGCHLD),
          deadline_(io) {}

    /// `on_restart` spawns the new process, and returns its id.
    void start(std::function<void()> on_hangup, std::function<Result<pid_t>()> on_restart);
    /// Call it when `process` has begun a preload.
    void extend_deadline(pid_t process);
    /// Call it at shutdown. Otherwise the new process would start serving once this one has exited.
    void kill_child() const;

private:
    void wait_for_hangup();
    void wait_for_restart();
    void restart();
    void kill_child_after(std::chrono::milliseconds time);
    void wait_for_child();
    void on_child_end();

    const ServiceManager& service_manager_;
    std::chrono::milliseconds timeout_;
    boost::asio::signal_set hangups_;
    boost::asio::signal_set restarts_;
    boost::asio::signal_set children_;
    boost::asio::steady_timer deadline_;
    std::function<void()> on_hangup_;
    std::function<Result<pid_t>()> on_restart_;
    pid_t child_ = 0;  // the new process of a hot restart; 0: none
};

}  // namespace zabd::server
