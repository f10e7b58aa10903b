#include "programs/zabctl/job/supervisor.hpp"

#include "base/arguments.hpp"
#include "programs/zabctl/exit_code.hpp"
#include "programs/zabctl/job/descendants.hpp"
#include "programs/zabctl/job/job_signals.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

namespace zabd::zabctl {
namespace {

/// Polling interval, because no event reports that a process has a new parent, group or session.
constexpr Millis kSearchPause{100};
constexpr Millis kPollMax{3'600'000};  // poll(2) takes an int

Instant monotonic_now() { return instant_of(std::chrono::steady_clock::now()); }

int or_throw(int result) {
    if (result < 0) throw std::system_error(errno, std::generic_category());
    return result;
}

void close_all_except(const std::set<int>& kept) {
    const int last = *kept.rbegin();
    const bool closed_rest = ::close_range(static_cast<unsigned>(last) + 1, ~0U, 0) == 0;  // needs Linux 5.9
    const auto end = closed_rest ? last : std::min(::sysconf(_SC_OPEN_MAX), 1L << 16);
    for (int descriptor = 0; descriptor < end; ++descriptor)
        if (!kept.contains(descriptor)) ::close(descriptor);
}

/// See supervisor.hpp. It reads a pipe that never ends. If there is no `cat`, it exits at once.
pid_t start_witness() {
    const pid_t supervisor = ::getpid();
    if (const pid_t witness = or_throw(::fork()); witness != 0) return witness;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    close_all_except({-1});
    std::array<int, 2> input_and_output{};
    if (::getppid() == supervisor && ::pipe(input_and_output.data()) == 0) {
        std::signal(SIGTERM, SIG_DFL);
        sigset_t blocked;
        ::sigfillset(&blocked);
        ::sigdelset(&blocked, SIGTERM);
        ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
        ::execl("/bin/cat", "cat", nullptr);
    }
    ::_exit(kOk);
}

/// The group's leader is a zombie. If the command led it, setsid(2) would fail there, and setsid(1) would not wait.
pid_t new_process_group() {
    const pid_t leader = or_throw(::fork());
    if (leader == 0) ::_exit(::setpgid(0, 0));
    siginfo_t info{};
    or_throw(::waitid(P_PID, static_cast<id_t>(leader), &info, WEXITED | WNOWAIT));
    return leader;
}

/// When this process ends, the kernel closes one end of a pipe first, and signals the owner of the other end.
/// Unlike PR_SET_PDEATHSIG, that reaches a group. `target` is as for kill(2).
void kill_on_exit(pid_t target) {
    std::array<int, 2> ends{};
    or_throw(::pipe(ends.data()));
    for (const int end : ends) {
        ::fcntl(end, F_SETOWN, target);
        ::fcntl(end, F_SETSIG, SIGKILL);
        ::fcntl(end, F_SETFL, O_ASYNC);
    }
}

/// Waits for a byte from `gate`, and answers with errno if the program does not start.
[[noreturn]] void become_command(int gate, std::vector<std::string>& words) {
    if (char go = 0; ::read(gate, &go, 1) == 1) {
        const auto arguments = argument_pointers(words);
        restore_inherited_signals();
        ::execvp(arguments[0], arguments.data());
        const int error = errno;
        ::send(gate, &error, sizeof error, MSG_NOSIGNAL);
    }
    ::_exit(kCannotRun);
}

/// Its descriptors are closed by the end of the process.
class Supervisor {
public:
    Supervisor(int socket, int running, const JobOptions& options, const JobTerminal& terminal)
        : socket_(socket), running_(running), terminal_(terminal), schedule_(options.lease, options.grace) {}
    Supervisor(const Supervisor&) = delete;
    Supervisor& operator=(const Supervisor&) = delete;
    ~Supervisor() {
        if (witness_ != 0 && ::kill(witness_, SIGKILL) == 0) ::waitpid(witness_, nullptr, 0);
    }

    JobReport run(std::vector<std::string>& words) {
        if (schedule_.poll_signal(monotonic_now()) != 0) return {.lost = true};
        start(words);
        while (!report_ || !processes_.empty()) {
            if (!report_) terminal_.lend_to(command_);
            if (report_ && report_->exit_code == 0 && processes_.draining()) schedule_.linger(monotonic_now());
            if (running_ >= 0 && schedule_.ending()) ::close(std::exchange(running_, -1));
            send_due_signal();
            wait();
            read_messages();
            read_signals();
        }
        ::recv(gate_, &report_->start_error, sizeof report_->start_error, MSG_DONTWAIT);
        return *report_;
    }

private:
    /// The command starts only after every mechanism that can kill it is in place.
    void start(std::vector<std::string>& words) {
        std::signal(SIGCHLD, SIG_DFL);
        const pid_t group = terminal_.descriptor() >= 0 ? 0 : new_process_group();
        std::array<int, 2> gate{};
        or_throw(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, gate.data()));
        gate_ = gate[0];
        command_ = or_throw(::fork());
        if (command_ == 0) {
            ::close(gate_);
            become_command(gate[1], words);
        }
        if (group != 0) or_throw(::setpgid(command_, group));
        processes_.set_command(command_, group);
        // A parent in the job's session makes Ctrl-Z stop the job, even if there is no shell to continue it.
        or_throw(terminal_.may_lend() ? ::setpgid(0, 0) : ::setsid());
        close_all_except({socket_, running_, gate_, terminal_.may_lend() ? terminal_.descriptor() : -1});
        kill_on_exit(command_);
        kill_on_exit(-command_);
        if (group != 0) kill_on_exit(-group);
        sigset_t signals;
        ::sigemptyset(&signals);
        for (const int signal : {SIGCHLD, SIGTERM}) ::sigaddset(&signals, signal);
        signals_ = or_throw(::signalfd(-1, &signals, SFD_NONBLOCK));
        ::send(gate_, "", 1, MSG_NOSIGNAL);
    }

    void send_due_signal() {
        const int signal = schedule_.poll_signal(monotonic_now());
        const bool ours = signal == SIGKILL || (signal == SIGTERM && schedule_.reached() == Reached::kNone);
        if (ours && report_ && report_->stopped[0] == 0) {
            processes_.names().copy(report_->stopped.data(), report_->stopped.size() - 1);
            if (last_signal_ == 0) report_->lost = schedule_.lost();
        }
        if (signal == SIGTERM) processes_.terminate(schedule_.reached());
        if (signal == SIGKILL) processes_.kill();
        if (signal != 0) last_signal_ = signal;
        processes_.terminate_orphans();
    }

    void wait() const {
        auto time = last_signal_ == SIGKILL
                        ? kSearchPause
                        : std::clamp(schedule_.next_signal_at() - monotonic_now(), Millis(0), kPollMax);
        if (report_ || last_signal_ != 0 || terminal_.may_lend()) time = std::min(time, kSearchPause);
        std::array<pollfd, 2> inputs{{{socket_, POLLIN, 0}, {signals_, POLLIN, 0}}};
        ::poll(inputs.data(), inputs.size(), static_cast<int>(time.count()));
    }

    void read_messages() {
        while (socket_ >= 0) {
            JobMessage message;
            const auto size = ::recv(socket_, &message, sizeof message, MSG_DONTWAIT);
            if (size < 0 && errno == EAGAIN) return;
            if (size == sizeof message) {
                handle(message);
            } else {
                socket_ = -1;
                schedule_.wrapper_ended(monotonic_now());
            }
        }
    }

    void handle(const JobMessage& message) {
        switch (message.kind) {
            case JobMessage::Kind::kRenew: return schedule_.renew(message.lease);
            case JobMessage::Kind::kRevoke: return schedule_.revoke(monotonic_now());
            case JobMessage::Kind::kStop: return schedule_.request_stop(monotonic_now(), message.signal);
            case JobMessage::Kind::kTerminalSignal:
                // The command has got it too, unless it has made a group of its own, as timeout(1) does.
                if (!report_) ::kill(-command_, message.signal);
                return stop_leftovers(message.signal);
            case JobMessage::Kind::kPass:
                if (!report_) ::kill(command_, message.signal);
                return stop_leftovers(message.signal);
        }
    }

    /// After the command's end, nobody is left to decide what a signal means.
    void stop_leftovers(int signal) {
        const bool asks_to_stop = signal == SIGINT || signal == SIGQUIT || signal == SIGHUP;
        if (report_ && asks_to_stop && !inherited_ignoring(signal)) schedule_.request_stop(monotonic_now(), signal);
    }

    void read_signals() {
        for (signalfd_siginfo info{}; ::read(signals_, &info, sizeof info) > 0;)
            if (info.ssi_signo == SIGTERM) schedule_.supervisor_signalled(monotonic_now());
        int status = 0;
        for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0;) {
            if (WIFSTOPPED(status)) {
                if (child == command_) terminal_.suspend_with(command_);
            } else if (child == command_) {
                command_ended(status);
            } else if (child == witness_) {
                witness_ = 0;
                if (WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM) schedule_.witness_signalled(monotonic_now());
            }
        }
    }

    void command_ended(int status) {
        report_ = {.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status),
                   .lost = schedule_.lost()};
        schedule_.command_ended(monotonic_now());
        if (!WIFEXITED(status)) return;
        processes_.spare_daemons();
        schedule_.linger(monotonic_now());
    }

    int socket_;   // -1: zabctl has ended
    int running_;  // -1: closed
    int gate_ = -1;
    int signals_ = -1;
    const JobTerminal& terminal_;
    StopSchedule schedule_;
    pid_t witness_ = start_witness();  // before processes_, which then ignores it; 0: it has ended
    Descendants processes_;
    pid_t command_ = 0;
    int last_signal_ = 0;
    std::optional<JobReport> report_;  // once the command has ended
};

}  // namespace

void JobMessage::send(int socket) const { ::send(socket, this, sizeof *this, MSG_DONTWAIT | MSG_NOSIGNAL); }

void supervise(int socket, int running, JobOptions options, const JobTerminal& terminal) noexcept {
    ::prctl(PR_SET_NAME, kSupervisorName);  // so that `killall zabctl` does not kill the supervisor
    ::prctl(PR_SET_PDEATHSIG, SIGCONT);     // in case it is stopped then
    JobReport report;
    try {
        if (options.input != STDIN_FILENO) or_throw(::dup2(options.input, STDIN_FILENO));
        report = Supervisor(socket, running, options, terminal).run(options.words);
    } catch (const std::system_error& error) {
        report.start_error = error.code().value();
    } catch (...) {
        ::_exit(kFailed);
    }
    ::send(socket, &report, sizeof report, MSG_NOSIGNAL);
    ::_exit(kOk);
}

}  // namespace zabd::zabctl
