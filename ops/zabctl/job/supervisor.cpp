#include "ops/zabctl/job/supervisor.hpp"

#include "base/arguments.hpp"
#include "base/system/descriptor.hpp"
#include "ops/zabctl/exit_code.hpp"
#include "ops/zabctl/job/descendants.hpp"
#include "ops/zabctl/job/job_signals.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <optional>
#include <system_error>

namespace zabd::zabctl {
namespace {

/// Polling interval for a job's remaining processes, because no event reports that a daemon has detached.
constexpr Millis kSearchPause{100};

Instant monotonic_now() { return instant_of(std::chrono::steady_clock::now()); }

int or_throw(int result) {
    if (result < 0) throw std::system_error(errno, std::generic_category());
    return result;
}

bool has_terminal() { return Descriptor(::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC)).valid(); }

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
    Supervisor(int socket, const JobOptions& options) : socket_(socket), schedule_(options.lease, options.grace) {}

    JobReport run(std::vector<std::string>& words) {
        if (schedule_.poll_signal(monotonic_now()) != 0) return {.lost = true};
        start(words);
        while (!report_ || !processes_.empty()) {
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
        const pid_t group = has_terminal() ? 0 : new_process_group();
        std::array<int, 2> gate{};
        or_throw(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, gate.data()));
        gate_ = gate[0];
        command_ = or_throw(::fork());
        if (command_ == 0) {
            ::close(gate_);
            become_command(gate[1], words);
        }
        if (group != 0) or_throw(::setpgid(command_, group));
        or_throw(::setsid());
        for (const int descriptor : numbered_entries("/proc/self/fd"))
            if (descriptor != socket_ && descriptor != gate_) ::close(descriptor);
        kill_on_exit(command_);
        if (group != 0) kill_on_exit(-group);
        sigset_t signals;
        ::sigemptyset(&signals);
        for (const int signal : {SIGCHLD, SIGTERM}) ::sigaddset(&signals, signal);
        signals_ = or_throw(::signalfd(-1, &signals, SFD_NONBLOCK));
        ::send(gate_, "", 1, MSG_NOSIGNAL);
    }

    void send_due_signal() {
        const int signal = schedule_.poll_signal(monotonic_now());
        if (signal != 0) processes_.send(signal);
        if (signal == SIGTERM) processes_.send(SIGCONT);  // a stopped process runs no handler
        killed_ = signal == SIGKILL;
    }

    void wait() const {
        auto time = killed_ ? kSearchPause : std::max(schedule_.next_signal_at() - monotonic_now(), Millis(0));
        if (report_) time = std::min(time, kSearchPause);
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
            case JobMessage::Kind::kStop: return schedule_.request_stop(monotonic_now());
            case JobMessage::Kind::kTerminalSignal:
                // The command has got it too, unless it has made a group of its own, as timeout(1) does.
                if (!report_) ::kill(-command_, message.signal);
        }
    }

    void read_signals() {
        for (signalfd_siginfo info{}; ::read(signals_, &info, sizeof info) > 0;)
            if (info.ssi_signo == SIGTERM) schedule_.terminate(monotonic_now());  // a job's `kill $PPID`
        int status = 0;
        for (pid_t child = 0; (child = ::waitpid(-1, &status, WNOHANG)) > 0;) {
            if (child != command_) continue;
            report_ = {.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status),
                       .lost = schedule_.lost()};
            if (WIFEXITED(status)) processes_.spare_daemons(command_);
            schedule_.command_ended(monotonic_now());
        }
    }

    int socket_;  // -1: zabctl has ended
    int gate_ = -1;
    int signals_ = -1;
    StopSchedule schedule_;
    Descendants processes_;
    pid_t command_ = 0;
    bool killed_ = false;
    std::optional<JobReport> report_;  // once the command has ended
};

}  // namespace

void JobMessage::send(int socket) const { ::send(socket, this, sizeof *this, MSG_DONTWAIT | MSG_NOSIGNAL); }

void supervise(int socket, JobOptions options) noexcept {
    ::prctl(PR_SET_NAME, kSupervisorName);  // so that `killall zabctl` does not kill the supervisor
    ::prctl(PR_SET_PDEATHSIG, SIGCONT);     // in case it is stopped then
    JobReport report;
    try {
        report = Supervisor(socket, options).run(options.words);
    } catch (const std::system_error& error) {
        report.start_error = error.code().value();
    } catch (...) {
        ::_exit(kFailed);
    }
    ::send(socket, &report, sizeof report, MSG_NOSIGNAL);
    ::_exit(kOk);
}

}  // namespace zabd::zabctl
