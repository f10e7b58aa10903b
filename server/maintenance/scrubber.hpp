// The thread that slowly reads the checkpoint and the log from the disk, to find corruption before a start needs them.
//
// Corruption counts only if two passes in a row find it. It is logged; a member's core may act on it.
//
// Use       The destructor stops `access`.
#pragma once

#include "core/imported_state.hpp"
#include "server/data/data_access.hpp"

#include <thread>

namespace zabd::server {

class Scrubber {
public:
    /// The references must outlive the object. `diverged_state`, unless null, is what this member had before it
    /// repaired itself: the thread first logs how that differed.
    Scrubber(const config::Config& config, DataAccess& access,
             std::shared_ptr<const core::ImportedState> diverged_state);
    ~Scrubber();
    Scrubber(const Scrubber&) = delete;
    Scrubber& operator=(const Scrubber&) = delete;

    /// Thread-safe. The corruption that the last pass found. Empty: none.
    [[nodiscard]] std::string corruption() const;
    [[nodiscard]] std::uint64_t passes() const { return passes_; }

private:
    void run();
    void report(const Result<void>& outcome);
    Result<void> read_all();
    Result<void> read_log(backup::Source& source);

    const config::Config& config_;
    DataAccess& access_;
    std::shared_ptr<const core::ImportedState> diverged_state_;
    mutable std::mutex mutex_;  // guards corruption_
    std::string corruption_;
    std::atomic<std::uint64_t> passes_ = 0;
    std::thread thread_;
};

}  // namespace zabd::server
