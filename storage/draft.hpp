// A generation that is being built beside the valid one: from a leader's snapshot, a backup, or an intact copy.
//
// Use       put() the images of a whole state, with write() after each, and then commit().
// Order     commit() first seals the generation: its checkpoint, then its log, and their names are durable. Only then
//           does one write of the hard state switch to it. So after a crash either generation is valid, and whole.
// Errors    After ErrorKind::kNoSpace, a call without a tail may be repeated. After any other error nothing may.
// Bounds    Images wait in memory up to kBatchBytes.
#pragma once

#include "base/log_record.hpp"
#include "base/state_images.hpp"
#include "storage/checkpoint/pending_images.hpp"
#include "storage/generations.hpp"
#include "storage/log/segments.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>

namespace zabd::storage {

/// The server gives each part a thread, and the simulator a job.
struct OpenGeneration {
    Generation number = 0;
    std::unique_ptr<CheckpointStore> checkpoint;
    std::unique_ptr<LogSegments> log;
};

/// Durably saves a hard state that names this generation.
using Switch = std::function<Result<void>(Generation)>;

class Draft {
public:
    /// Kept small: LMDB needs up to twice as much for its pages, and the server's tree may already fill its memory
    /// budget.
    static constexpr std::uint64_t kBatchBytes = 8 << 20;

    /// The generation has no files yet.
    Draft(Generations generations, Generation number) : generations_(std::move(generations)), number_(number) {}

    void put(StateImages images) { pending_.add(std::move(images)); }
    [[nodiscard]] bool wants_write() const { return !checkpoint_ || writing_ || pending_.bytes() >= kBatchBytes; }
    /// Creates the checkpoint, or writes a batch, if that is due.
    Result<void> write();
    /// The images are the state at `zxid`, and `tail` has the records after it.
    Result<OpenGeneration> commit(Zxid zxid, std::span<const LogRecord> tail, const Switch& switch_to);

    /// The hard state may name this generation, even after an error. So its files must stay.
    [[nodiscard]] bool may_be_valid() const { return log_ != nullptr; }

private:
    Result<void> write_pending();
    Result<void> seal(Zxid zxid, std::span<const LogRecord> tail);

    Generations generations_;
    Generation number_;
    std::unique_ptr<CheckpointStore> checkpoint_;
    PendingImages pending_{Zxid{}};
    std::optional<PendingImages> writing_;  // a batch that found no space
    std::unique_ptr<LogSegments> log_;      // once it is sealed
};

}  // namespace zabd::storage
