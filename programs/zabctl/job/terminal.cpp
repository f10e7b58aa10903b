#include "programs/zabctl/job/terminal.hpp"

#include "client/process.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <csignal>

namespace zabd::zabctl {
namespace {

bool output_is_pipe() {
    struct stat output{};
    return ::fstat(STDOUT_FILENO, &output) == 0 && S_ISFIFO(output.st_mode);
}

}  // namespace

JobTerminal::JobTerminal()
    : terminal_(::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC)),
      group_(::getpgrp()),
      piped_(output_is_pipe()),
      may_lend_(terminal_.valid() && !piped_ && group_ == ::getpid() && group_ != ::getsid(0)) {
    if (termios modes{}; foreground() == group_ && ::tcgetattr(descriptor(), &modes) == 0) modes_ = modes;
}

void JobTerminal::lend_to(pid_t command) const {
    if (!may_lend_ || ::getpgid(command) != command || foreground() != group_) return;
    if (::tcsetpgrp(descriptor(), command) == 0) ::kill(-command, SIGCONT);  // an early read has stopped it
}

void JobTerminal::suspend_with(pid_t command) const {
    if (may_lend_ && foreground() == command) ::kill(-group_, SIGTSTP);
}

void JobTerminal::restore(bool aborted) const {
    if (!modes_) return;
    const client::SignalsBlocked no_sigttou;
    if (const pid_t owner = foreground(); owner > 1 && ::kill(-owner, 0) < 0 && errno == ESRCH)
        ::tcsetpgrp(descriptor(), group_);
    if (foreground() == group_ && (aborted || !piped_)) ::tcsetattr(descriptor(), TCSANOW, &*modes_);
}

pid_t JobTerminal::foreground() const { return ::tcgetpgrp(descriptor()); }

}  // namespace zabd::zabctl
