// Installs the snapshots that a learner receives, without threads. installer_thread.hpp has the thread.
//
// Use       put() the images of a whole state, the first ones with `begins`, then finish(). Close the former log and
//           checkpoint, and call drop(). In between, call work() while has_work(): only it and finish() use the disk.
// Errors    as in Draft. Once finish() was called, only finish() may follow until it succeeds.
#pragma once

#include "storage/draft.hpp"
#include "storage/generations.hpp"

#include <optional>
#include <utility>

namespace zabd::storage {

class SnapshotInstaller {
public:
    SnapshotInstaller(Generations generations, Generation valid)
        : generations_(std::move(generations)), valid_(valid) {}

    /// `begins`: discards what was put before. After drop(), images are ignored until the next state begins.
    void put(StateImages images, bool begins);
    /// Only the valid generation is still needed.
    void drop();
    [[nodiscard]] bool has_draft() const { return draft_.has_value(); }
    [[nodiscard]] bool has_work() const { return must_clean_ || (draft_ && draft_->wants_write()); }
    Result<void> work();
    /// Requires has_draft(). `zxid` is that of the last images, and the new log begins after it.
    Result<OpenGeneration> finish(Zxid zxid, const Switch& switch_to);

private:
    Generations generations_;
    Generation valid_;
    std::optional<Draft> draft_;
    bool must_clean_ = false;  // other generations may have files, and draft_ has none yet
};

}  // namespace zabd::storage
