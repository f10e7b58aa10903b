// A checkpoint in memory that replaces LMDB. Batches are atomic, and durable once commit() has returned.
//
// Errors    A power cut during commit() leaves the whole batch or nothing of it.
// Bounds    The checkpoint takes as much space as its state. If the disk has less, commit() returns ErrorKind::kNoSpace
//           and changes nothing.
#pragma once

#include "storage/checkpoint/writer.hpp"
#include "tests/sim/disk.hpp"
#include "tests/sim/images.hpp"
#include "tests/sim/planted_bugs.hpp"

#include <cstdint>
#include <functional>

namespace zabd::sim {

class CheckpointTwin final : public storage::CheckpointStore {
public:
    /// It takes its space from `disk`, and each commit is one of the disk's calls.
    CheckpointTwin(Disk& disk, Planted planted) : disk_(disk), planted_(planted) {}

    Result<void> commit(const storage::CheckpointBatch& batch) override;
    [[nodiscard]] std::uint64_t size_bytes() const override { return disk_.reserved; }

    /// Sets the stored state without a call of the disk.
    void restore(const Images& images) { stored_ = images; }

    [[nodiscard]] const Images& stored() const { return stored_; }
    /// The state that is being committed. After a power cut either this one or stored() is there. nullptr: no commit is
    /// under way.
    [[nodiscard]] const Images* committing() const { return committing_; }

    /// Called during a commit: a test can use it to put more images while the commit is under way.
    std::function<void()> meanwhile;

private:
    Result<void> reserve(const Images& next);
    Result<void> write(Images next);

    Disk& disk_;
    Planted planted_;
    Images stored_;
    const Images* committing_ = nullptr;
};

}  // namespace zabd::sim
