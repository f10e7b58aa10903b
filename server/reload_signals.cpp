#include "server/reload_signals.hpp"

#include <spdlog/spdlog.h>
#include <sys/wait.h>

namespace zabd::server {

using boost::system::error_code;

void ReloadSignals::start(std::function<void()> on_hangup) {
    on_hangup_ = std::move(on_hangup);
    wait_for_hangup();
    wait_for_restart();
    wait_for_child();
}

void ReloadSignals::wait_for_hangup() {
    hangups_.async_wait([this](const error_code& error, int) {
        if (error) return;
        service_manager_.reloading();
        on_hangup_();
        service_manager_.ready();
        wait_for_hangup();
    });
}

void ReloadSignals::wait_for_restart() {
    restarts_.async_wait([this](const error_code& error, int) {
        if (error) return;
        if (on_restart_ && child_ == 0) child_ = on_restart_();
        if (child_ != 0) service_manager_.reloading();
        wait_for_restart();
    });
}

void ReloadSignals::wait_for_child() {
    on_child_end();  // of one that had the clients for a while, and then failed
    children_.async_wait([this](const error_code& error, int) {
        if (!error) wait_for_child();
    });
}

/// A process that has come to serve does not end while this one lives.
void ReloadSignals::on_child_end() {
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
        if (ended != child_) continue;
        const bool exited = WIFEXITED(status);
        spdlog::error("this process goes on: process={} ended before it took over, {}={}", ended,
                      exited ? "code" : "signal", exited ? WEXITSTATUS(status) : WTERMSIG(status));
        child_ = 0;
        service_manager_.ready();
    }
}

}  // namespace zabd::server
