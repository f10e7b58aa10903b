// Reports the calls on files that hang (base/system/file_call.hpp), and ends a process that only waits for one.
#pragma once

#include "base/system/file_call.hpp"
#include "base/system/worker.hpp"
#include "config/config.hpp"

#include <chrono>
#include <filesystem>
#include <functional>
#include <span>
#include <string>
#include <vector>

namespace zabd::server {

/// The key of zoo.cfg that names this file, or the nearest directory above it. Accesses no file.
[[nodiscard]] std::string key_of_file(const config::Config& config, const std::filesystem::path& file);

/// One for each key whose files hang now. They name no path, so anybody may read them. Thread-safe.
[[nodiscard]] std::vector<std::string> hang_warnings(const config::Config& config);

/// While it exists, a thread logs each file that begins or ceases to hang. If the process stays stuck for some
/// seconds, that thread ends it as in a crash, with the exit code 1.
class HangWatch {
public:
    /// For a start: it is stuck if a signal to stop has no effect, as after a pause of the process.
    HangWatch();
    /// For a command that must answer: it is stuck if a call of the present thread hangs.
    [[nodiscard]] static HangWatch of_command();
    /// For a server: it is stuck if it is told to stop while its data or the present thread hang. `config` must outlive
    /// the watch. `stop_requested` must be thread-safe.
    [[nodiscard]] static HangWatch of_server(const config::Config& config, std::function<bool()> stop_requested);

private:
    /// Whether the process has nothing left to do but to wait for a file. Runs on the watch's thread.
    using IsStuck = std::function<bool(std::span<const FileCall::Hung>)>;

    HangWatch(IsStuck is_stuck, std::chrono::seconds patience);
    void run(const IsStuck& is_stuck, std::chrono::seconds patience);

    Worker worker_{Worker::AtEnd::kDrop};
};

}  // namespace zabd::server
