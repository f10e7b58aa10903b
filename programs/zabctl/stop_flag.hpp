// For work that blocks the event loop, such as a transfer to or from a bucket. While the object lives, SIGINT and
// SIGTERM set a flag, which that work must watch.
#pragma once

#include "programs/zabctl/command_failure.hpp"

#include <atomic>
#include <csignal>

namespace zabd::zabctl {

class StopFlag {
public:
    StopFlag() {
        flag = false;
        struct sigaction action{};
        action.sa_handler = [](int) { flag = true; };
        ::sigaction(SIGINT, &action, &on_interrupt_);
        ::sigaction(SIGTERM, &action, &on_terminate_);
    }
    ~StopFlag() {
        ::sigaction(SIGINT, &on_interrupt_, nullptr);
        ::sigaction(SIGTERM, &on_terminate_, nullptr);
    }
    StopFlag(const StopFlag&) = delete;
    StopFlag& operator=(const StopFlag&) = delete;

    void throw_if_set() const {
        if (flag) throw Failure(kInterrupted, "interrupted");
    }

    static inline std::atomic<bool> flag = false;

private:
    struct sigaction on_interrupt_{};
    struct sigaction on_terminate_{};
};

}  // namespace zabd::zabctl
