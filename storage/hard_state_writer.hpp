// Saves changes of the hard state on a thread of its own, one after another, in the order in which they were requested.
//
// Contract  update() changes the state that the previous update left, whoever requested that one. So epochs and
//           generation, which have different owners, do not overwrite each other.
// Threads   update() from any. `saved` is called on the writer's thread, which the first update starts.
// Full disk A change waits until there is space. If the writer is destroyed meanwhile, the change is lost and `saved`
//           is not called.
// Errors    Any other failed write or fsync stops the process: it is unknown what reached the disk.
#pragma once

#include "storage/hard_state.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace zabd::storage {

class HardStateWriter {
public:
    static constexpr std::chrono::seconds kRetrySpace{1};

    using Change = std::function<void(StoredHardState&)>;

    explicit HardStateWriter(std::unique_ptr<HardStateFile> file) : file_(std::move(file)) {}
    ~HardStateWriter();
    HardStateWriter(const HardStateWriter&) = delete;
    HardStateWriter& operator=(const HardStateWriter&) = delete;

    /// Calls `saved` when the change is durable.
    void update(Change change, std::function<void()> saved);
    /// From any thread: the failure of the change that waits for space. nullopt: none does.
    [[nodiscard]] std::optional<Error> disk_full_error() const;

private:
    struct Update {
        Change change;
        std::function<void()> saved;
    };
    void run();
    /// Retries while the disk is full. False: the writer stopped before there was space.
    bool save(const StoredHardState& state);

    std::unique_ptr<HardStateFile> file_;  // used by the thread only

    mutable std::mutex mutex_;  // guards all members below
    std::condition_variable wake_;
    std::vector<Update> queue_;
    std::optional<Error> disk_full_error_;
    bool stopping_ = false;
    std::thread thread_;
};

}  // namespace zabd::storage
