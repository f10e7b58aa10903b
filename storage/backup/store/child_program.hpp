// Runs a program for a store, without this process's descriptors and signal settings.
//
// Threads   Use it on the thread that has started it. A server's main thread reaps only its own children.
// Time      The program has a process group, which is killed as a whole: with this object, and with this process. A wait
//           fails when `stopping` is set, or when that group makes no progress: it hardly reads, writes or computes.
// Errors    ErrorKind::kBadConfig if there is no such program; otherwise ErrorKind::kIo. The text continues its name.
#pragma once

#include "base/system/descriptor.hpp"
#include "storage/backup/store/environment.hpp"
#include "storage/disk/input.hpp"

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::backup {

struct ChildOptions {
    std::vector<std::string> arguments;  // the first is looked up in PATH
    Variables variables;
    std::filesystem::path directory{};
    std::string input{};
    bool has_output = false;  // else its standard output counts as messages
    const std::atomic<bool>* stopping = nullptr;
    std::chrono::seconds quiet_max = std::chrono::hours(1);
    std::optional<std::chrono::seconds> total_max{};
    /// Gets the messages as they arrive, with their secrets. If it returns true, the wait fails.
    std::function<bool(std::string_view)> is_hopeless{};
};

class ChildProgram final : public storage::Input {
public:
    static Result<std::unique_ptr<ChildProgram>> start(ChildOptions options);
    ~ChildProgram() override;
    ChildProgram(const ChildProgram&) = delete;
    ChildProgram& operator=(const ChildProgram&) = delete;

    /// Its output.
    Result<std::size_t> read(std::span<char> into) override;
    /// The same, but returns as soon as there is any. 0: it has ended.
    Result<std::size_t> read_some(std::span<char> into);
    /// Once the output has ended. Returns the exit code as a shell would.
    Result<int> wait();
    /// The end of its messages, without secrets. Call printable() on it.
    [[nodiscard]] std::string messages() const;

private:
    explicit ChildProgram(ChildOptions options) : options_(std::move(options)) {}

    using Clock = std::chrono::steady_clock;

    /// Returns errno, or 0.
    int spawn(int input, int output, int messages);
    Result<void> await_bytes();
    Result<void> check_progress();
    void read_messages();

    ChildOptions options_;
    Clock::time_point started_at_ = Clock::now(), sampled_at_ = started_at_, progress_at_ = started_at_;
    std::optional<std::int64_t> work_;  // of the group at progress_at_
    bool is_hopeless_ = false;
    pid_t process_ = 0;  // 0: it was reaped
    int code_ = 0;
    Descriptor output_pipe_;  // these two are closed at their ends
    Descriptor message_pipe_;
    Descriptor lifeline_, lifeline_end_;  // a pipe, of which the program has only the end
    std::string messages_;
};

}  // namespace zabd::backup
