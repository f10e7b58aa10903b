#include "server/system/reload_signals.hpp"

#include "server/system/server_log.hpp"

#include <sys/wait.h>

namespace zabd::server {

using boost::system::error_code;

void ReloadSignals::start(std::function<void()> on_hangup, std::function<Result<pid_t>()> on_restart) {
    on_hangup_ = std::move(on_hangup);
    on_restart_ = std::move(on_restart);
    wait_for_hangup();
    wait_for_restart();
    wait_for_child();
}

void ReloadSignals::wait_for_hangup() {
    hangups_.async_wait([this](const error_code& error, int) {
        if (error) return;
        if (child_ == 0) service_manager_.reloading();  // else the service is reloading already, and stays so
        on_hangup_();
        if (child_ == 0) service_manager_.ready();
        wait_for_hangup();
    });
}

void ReloadSignals::wait_for_restart() {
    restarts_.async_wait([this](const error_code& error, int) {
        if (error) return;
        if (child_ == 0) restart();
        wait_for_restart();
    });
}

void ReloadSignals::restart() {
    service_manager_.reloading();
    const auto child = on_restart_();
    if (!child) {
        log_error("this process goes on: {}", child.error().where);
        return service_manager_.ready();
    }
    child_ = *child;
    log_info("began process={} for a hot restart", child_);
    kill_child_after(timeout_);
}

void ReloadSignals::extend_deadline(pid_t process) {
    if (process == child_) kill_child_after(2 * timeout_);
}

void ReloadSignals::kill_child_after(std::chrono::milliseconds time) {
    deadline_.expires_after(time);
    deadline_.async_wait([this](const error_code& error) {
        if (!error) kill_child();
    });
}

void ReloadSignals::kill_child() const {
    if (child_ != 0) ::kill(child_, SIGKILL);
}

void ReloadSignals::wait_for_child() {
    on_child_end();  // reaps the process of a hot restart that failed after the handover
    children_.async_wait([this](const error_code& error, int) {
        if (!error) wait_for_child();
    });
}

/// After a successful hot restart the child outlives this process. So if it exits now, it has failed.
/// Other threads need the exit codes of their own children, such as rclone.
void ReloadSignals::on_child_end() {
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG | __WNOTHREAD)) > 0;) {
        if (ended != child_) continue;
        const bool exited = WIFEXITED(status);
        log_error("this process goes on: process={} ended before it took over, {}={}", ended,
                  exited ? "code" : "signal", exited ? WEXITSTATUS(status) : WTERMSIG(status));
        child_ = 0;
        deadline_.cancel();
        service_manager_.ready();
    }
}

}  // namespace zabd::server
