// The signals that do not stop the server: SIGHUP, SIGUSR2, and the end of the process that SIGUSR2 has begun.
//
// Threads   the io thread only. Signals that come before start() wait for it.
#pragma once

#include "server/service_manager.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include <csignal>
#include <functional>

namespace zabd::server {

class ReloadSignals {
public:
    /// The references must outlive the object.
    ReloadSignals(boost::asio::io_context& io, const ServiceManager& service_manager)
        : service_manager_(service_manager), hangups_(io, SIGHUP), restarts_(io, SIGUSR2), children_(io, SIGCHLD) {}

    /// See Runtime::set_on_restart().
    void set_on_restart(std::function<pid_t()> on_restart) { on_restart_ = std::move(on_restart); }
    void start(std::function<void()> on_hangup);

private:
    void wait_for_hangup();
    void wait_for_restart();
    void wait_for_child();
    void on_child_end();

    const ServiceManager& service_manager_;
    boost::asio::signal_set hangups_;
    boost::asio::signal_set restarts_;
    boost::asio::signal_set children_;
    std::function<void()> on_hangup_;
    std::function<pid_t()> on_restart_;
    pid_t child_ = 0;  // which shall take this process's place
};

}  // namespace zabd::server
