#include "programs/zabd/progress_line.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <string>

namespace zabd::programs {
namespace {

std::string progress_text(const backup::Progress& progress) {
    if (progress.step == backup::Progress::Step::kListing) return "listing the files";
    if (progress.step == backup::Progress::Step::kWriting) return "writing the data directory";
    const std::uint64_t files = progress.files, planned = progress.files_planned;
    return fmt::format("reading file {}{}, {:.1f} MiB so far", files,
                       planned == 0 ? "" : fmt::format(" of {}", std::max(files, planned)),
                       static_cast<double>(progress.bytes) / (1 << 20));
}

}  // namespace

void ProgressLine::show(const std::stop_token& stop) const {
    constexpr const char* kErase = "\r\x1b[K";
    const bool is_terminal = ::isatty(STDERR_FILENO) == 1;
    const std::chrono::milliseconds pause{is_terminal ? 500 : 10'000};
    const auto began = std::chrono::steady_clock::now();
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any stopped;
    bool is_shown = false;
    while (!stopped.wait_for(lock, stop, pause, [&] { return stop.stop_requested(); })) {
        const auto seconds = std::chrono::floor<std::chrono::seconds>(std::chrono::steady_clock::now() - began);
        const auto text = fmt::format("after {} s: {}", seconds.count(), progress_text(progress_));
        std::fputs((is_terminal ? kErase + text : text + "\n").c_str(), stderr);
        is_shown = is_terminal;
    }
    if (is_shown) std::fputs(kErase, stderr);
}

}  // namespace zabd::programs
