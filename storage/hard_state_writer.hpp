// Saves changes of the hard state on a thread of its own, one after another, in the order in which they were requested.
//
// Rules     update() changes the state that the previous update left, whoever requested that one. So epochs and
//           generation, which have different owners, do not overwrite each other.
// Threads   update() from any. `saved` is called on the writer's thread, which the first update starts.
// Errors    If the disk is full, a change waits until there is space. If the writer is destroyed meanwhile, the change
//           is lost and `saved` is not called.
//           Any other failed write or fsync stops the process: it is unknown what reached the disk.
#pragma once

#include "base/system/worker.hpp"
#include "storage/hard_state.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>

namespace zabd::storage {

class HardStateWriter {
public:
    static constexpr std::chrono::seconds kRetrySpace{1};

    using Change = std::function<void(StoredHardState&)>;

    explicit HardStateWriter(std::unique_ptr<HardStateFile> file) : file_(std::move(file)) {}

    /// Calls `saved` when the change is durable.
    void update(Change change, std::function<void()> saved);
    /// From any thread: the failure of the change that waits for space. nullopt: none does.
    [[nodiscard]] std::optional<Error> disk_full_error() const;

private:
    /// Retries while the disk is full. False: the writer stopped before there was space.
    bool save(const StoredHardState& state);

    std::unique_ptr<HardStateFile> file_;  // used by the thread only
    bool change_lost_ = false;             // likewise. No later change may be saved then

    mutable std::mutex mutex_;  // guards disk_full_error_
    std::optional<Error> disk_full_error_;
    Worker worker_{Worker::AtEnd::kDrain};
};

}  // namespace zabd::storage
