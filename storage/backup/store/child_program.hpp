// Runs a program for a store, without this process's descriptors and signal settings.
//
// Threads   Use it on the thread that has started it. A server's main thread reaps only its own children.
// Time      The program is killed after an hour, when `stopping` is set, or with this object.
// Errors    ErrorKind::kBadConfig if there is no such program; otherwise ErrorKind::kIo. The text continues its name.
#pragma once

#include "base/system/descriptor.hpp"
#include "storage/backup/store/environment.hpp"
#include "storage/disk/input.hpp"

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

namespace zabd::backup {

struct ChildOptions {
    std::vector<std::string> arguments;  // the first is looked up in PATH
    Variables variables;
    std::filesystem::path directory{};
    std::string input{};
    bool has_output = false;  // else its standard output counts as messages
    /// If set, the program gets a process group, which is killed as a whole. Otherwise Ctrl-C reaches it.
    const std::atomic<bool>* stopping = nullptr;
};

class ChildProgram final : public storage::Input {
public:
    static Result<std::unique_ptr<ChildProgram>> start(ChildOptions options);
    ~ChildProgram() override;
    ChildProgram(const ChildProgram&) = delete;
    ChildProgram& operator=(const ChildProgram&) = delete;

    /// Its output.
    Result<std::size_t> read(std::span<char> into) override;
    /// Once the output has ended. Returns the exit code as a shell would.
    Result<int> wait();
    /// The end of its messages, without secrets. Call printable() on it.
    [[nodiscard]] std::string messages() const;

private:
    explicit ChildProgram(ChildOptions options) : options_(std::move(options)) {}

    /// Returns errno, or 0.
    int spawn(int input, int output, int messages);
    Result<void> await_bytes();
    void read_messages();

    ChildOptions options_;
    std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + std::chrono::hours(1);
    pid_t process_ = 0;  // 0: it was reaped
    int code_ = 0;
    Descriptor output_pipe_;  // these two are closed at their ends
    Descriptor message_pipe_;
    std::string messages_;
};

}  // namespace zabd::backup
