// The controlling terminal during a job. All functions do nothing if there is none.
//
// A command that makes its own process group, as timeout(1) does, moves to the terminal's background, where it cannot
// read. Typed at a prompt without zabctl, it would lead the foreground group already. So if zabctl was started like
// that, and has no pipeline after it, the supervisor lends that group the terminal.
#pragma once

#include "base/system/descriptor.hpp"

#include <sys/types.h>
#include <termios.h>

#include <optional>

namespace zabd::zabctl {

class JobTerminal {
public:
    /// Notes the state. Call it in zabctl, before the job starts.
    JobTerminal();

    [[nodiscard]] int descriptor() const { return terminal_.get(); }  // -1: there is no terminal
    [[nodiscard]] bool may_lend() const { return may_lend_; }

    /// For the supervisor, now and then: if zabctl is in the foreground, passes that to the command's own group.
    void lend_to(pid_t command) const;
    /// For the supervisor: Ctrl-Z has stopped the command. The shell notices that only if zabctl stops too.
    void suspend_with(pid_t command) const;
    /// After the job: takes the foreground back from a group that has ended, and restores the modes. A pager after
    /// zabctl sets modes of its own, so in a pipeline they are restored only if the job was `aborted`.
    void restore(bool aborted) const;

private:
    [[nodiscard]] pid_t foreground() const;

    Descriptor terminal_;
    pid_t group_;  // of zabctl
    bool piped_;
    bool may_lend_;
    std::optional<termios> modes_;  // if zabctl began in the foreground
};

}  // namespace zabd::zabctl
