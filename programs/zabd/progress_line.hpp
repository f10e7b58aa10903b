// Shows the progress of `zabd verify` and `zabd restore` on standard error, while it lives.
//
// A terminal gets one line that changes, and is erased at the end. Anything else gets a line every ten seconds, so a
// short run prints nothing.
#pragma once

#include "storage/backup/progress.hpp"

#include <stop_token>
#include <thread>

namespace zabd::programs {

class ProgressLine {
public:
    ProgressLine() : thread_([this](const std::stop_token& stop) { show(stop); }) {}

    [[nodiscard]] backup::Progress* progress() { return &progress_; }

private:
    void show(const std::stop_token& stop) const;

    backup::Progress progress_;
    std::jthread thread_;
};

}  // namespace zabd::programs
