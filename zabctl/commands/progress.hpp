// Shows the progress of a long command on one line that it overwrites. Silent unless standard error is a terminal.
#pragma once

#include "zabctl/output.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace zabd::zabctl {

class Progress {
public:
    /// `what` names what is counted, such as "nodes exported".
    Progress(const Output& output, std::string what) : shown_(output.messages_to_terminal()), what_(std::move(what)) {}
    /// Erases the line.
    ~Progress();
    Progress(const Progress&) = delete;
    Progress& operator=(const Progress&) = delete;

    void add(std::uint64_t count);

private:
    using Clock = std::chrono::steady_clock;
    bool shown_;
    std::string what_;
    std::uint64_t count_ = 0;
    Clock::time_point drawn_at_{};
};

}  // namespace zabd::zabctl
