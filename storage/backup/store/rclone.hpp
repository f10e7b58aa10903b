// Runs rclone for one store, with arguments and no shell. A copy may be used on another thread.
//
// Time      A run ends if it makes no progress for a little longer than rclone's own timeout.
#pragma once

#include "storage/backup/store/child_program.hpp"
#include "storage/backup/store/diagnosis.hpp"
#include "storage/backup/store/open.hpp"
#include "storage/backup/store/remote_address.hpp"

#include <chrono>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace zabd::backup {

struct RcloneCall {
    std::vector<std::string> arguments;
    std::vector<std::string> names{};  // rclone works on these files in ascending order, and lists nothing
    std::string input{};               // only without names
    Variables variables{};             // overrule the store's
};

class Rclone {
public:
    class Run {
    public:
        Run(const Rclone& rclone, std::unique_ptr<ChildProgram> program)
            : rclone_(rclone), program_(std::move(program)) {}
        /// Appends `count` bytes of the output to `into`, or fewer at its end. Then it fails if rclone has.
        Diagnosed<void> read(std::size_t count, std::string& into);
        [[nodiscard]] std::string log() const { return program_->messages(); }

    private:
        const Rclone& rclone_;
        std::unique_ptr<ChildProgram> program_;
    };

    /// Runs nothing yet.
    static Result<Rclone> open(const std::string& address, const StoreOptions& options);

    /// rclone's argument for the store, to which a file's name can be appended.
    [[nodiscard]] std::string remote() const { return encrypted() ? RemoteAddress::kEncrypted : address_.remote(); }
    [[nodiscard]] const RemoteAddress& address() const { return address_; }
    [[nodiscard]] bool encrypted() const { return address_.encrypted(); }
    [[nodiscard]] std::string value_of(const std::string& variable) const;
    [[nodiscard]] bool has(const std::string& variable) const { return !value_of(variable).empty(); }
    [[nodiscard]] bool is_stopping() const { return stopping_ != nullptr && *stopping_; }

    /// The result must not outlive this object.
    Diagnosed<std::unique_ptr<Run>> start(RcloneCall call);
    /// Returns the output.
    Diagnosed<std::string> run(RcloneCall call);
    /// 60 for rclone 1.60. A version that cannot be parsed counts as a later one than all others.
    Diagnosed<int> minor_version();

private:
    Diagnosed<std::unique_ptr<Run>> spawn(RcloneCall call);
    Diagnosed<void> obscure_password();

    RemoteAddress address_;
    Variables variables_;
    const std::atomic<bool>* stopping_ = nullptr;
    bool needs_obscuring_ = false;
};

/// Paces the attempts at one task. They span three seconds, but one that has hung is repeated only once.
class Patience {
public:
    /// Returns whether to try again, and pauses before it does.
    [[nodiscard]] bool outwaits(const Diagnosis& failure, const Rclone& rclone);

private:
    std::size_t retries_ = 0;
    std::chrono::steady_clock::time_point attempt_began_ = std::chrono::steady_clock::now();
};

template <class Attempt>
auto with_retries(const Rclone& rclone, Attempt attempt) {
    for (Patience patience;;)
        if (auto outcome = attempt(); outcome || !patience.outwaits(outcome.error(), rclone)) return outcome;
}

}  // namespace zabd::backup
