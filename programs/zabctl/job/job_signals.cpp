#include "programs/zabctl/job/job_signals.hpp"

#include "programs/zabctl/job/supervisor.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>

namespace zabd::zabctl {
namespace {

/// The dispositions and the mask at the time of its construction.
class SignalState {
public:
    SignalState() noexcept {
        for (std::size_t i = 1; i < actions_.size(); ++i) ::sigaction(static_cast<int>(i), nullptr, &actions_[i]);
        ::pthread_sigmask(SIG_SETMASK, nullptr, &mask_);
    }
    void restore() const {
        for (std::size_t i = 1; i < actions_.size(); ++i) ::sigaction(static_cast<int>(i), &actions_[i], nullptr);
        ::pthread_sigmask(SIG_SETMASK, &mask_, nullptr);
    }
    [[nodiscard]] sighandler_t handler(int signal) const {
        return actions_[static_cast<std::size_t>(signal)].sa_handler;
    }

private:
    std::array<struct sigaction, NSIG> actions_{};
    sigset_t mask_{};
};

const SignalState kInheritedSignals;
SignalState signals_before_job;
std::atomic<pid_t> supervisor_id = 0;
std::atomic<int> supervisor_socket = -1;
std::atomic<bool> ctrl_c_typed = false;
std::atomic<bool> stop_signalled = false;
std::atomic<bool> on_terminal = false;

void end_by(int signal) {
    std::signal(signal, SIG_DFL);
    std::raise(signal);
}

bool stops_job(int signal) { return signal == SIGINT || signal == SIGTERM; }

bool ends_standby(int signal) {
    if (signals_before_job.handler(signal) == SIG_IGN) return false;
    return stops_job(signal) || signal == SIGQUIT || signal == SIGALRM || (signal == SIGHUP && on_terminal);
}

void handle_job_signal(int signal, siginfo_t* info, void*) {
    const int error = errno;
    // The terminal signals its whole foreground group, but a hang-up reaches only the session's leader.
    const bool typed = info->si_code == SI_KERNEL && (signal == SIGINT || signal == SIGQUIT || signal == SIGWINCH);
    if (typed && signal == SIGINT) ctrl_c_typed = true;
    if (stops_job(signal)) stop_signalled = true;
    if (const int socket = supervisor_socket; socket >= 0) {
        using enum JobMessage::Kind;
        JobMessage{.kind = typed ? kTerminalSignal : stops_job(signal) ? kStop : kPass, .signal = signal}.send(socket);
    } else if (ends_standby(signal)) {
        if (::getpid() == 1) signal = SIGTERM;
        const auto handler = signals_before_job.handler(signal);
        handler == SIG_DFL ? end_by(signal) : handler(signal);
    }
    errno = error;
}

void forward_continue(int) {
    const int error = errno;
    JobMessage{.kind = JobMessage::Kind::kTerminalSignal, .signal = SIGCONT}.send(supervisor_socket);
    errno = error;
}

void handle_child(int) {
    const int error = errno;
    const pid_t supervisor = supervisor_id;
    if (supervisor > 0) ::kill(supervisor, SIGCONT);
    for (siginfo_t ended{}; ::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0;) {
        if (ended.si_pid == 0 || ended.si_pid == supervisor) break;  // ~Job() reaps that one
        ::waitpid(ended.si_pid, nullptr, WNOHANG);
    }
    errno = error;
}

}  // namespace

JobSignals::JobSignals() {
    signals_before_job = SignalState();
    stop_signalled = false;
    on_terminal = JobTerminal().descriptor() >= 0;
    struct sigaction action{};
    action.sa_sigaction = handle_job_signal;
    action.sa_flags = SA_SIGINFO;
    for (const int signal : {SIGINT, SIGTERM})
        if (signals_before_job.handler(signal) != SIG_IGN) ::sigaction(signal, &action, nullptr);
    // Also under nohup: the command inherits that the signal is ignored, and may still install a handler.
    action.sa_flags |= SA_RESTART;
    for (const int signal : {SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGWINCH})
        ::sigaction(signal, &action, nullptr);
    for (int signal = SIGRTMIN; signal <= SIGRTMAX; ++signal) ::sigaction(signal, &action, nullptr);
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGCONT, forward_continue);
    std::signal(SIGCHLD, handle_child);
    sigset_t child;
    ::sigemptyset(&child);
    ::sigaddset(&child, SIGCHLD);
    ::pthread_sigmask(SIG_UNBLOCK, &child, nullptr);
}

JobSignals::~JobSignals() { signals_before_job.restore(); }

void JobSignals::forward_to(pid_t supervisor, int socket) {
    supervisor_id = supervisor;
    supervisor_socket = socket;
}

bool JobSignals::interrupted() { return stop_signalled; }

void JobSignals::repeat_ctrl_c() {
    if (ctrl_c_typed) end_by(SIGINT);
}

void restore_inherited_signals() { kInheritedSignals.restore(); }

bool inherited_ignoring(int signal) { return kInheritedSignals.handler(signal) == SIG_IGN; }

}  // namespace zabd::zabctl
