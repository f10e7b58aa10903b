// The stable checkpoint: a dense copy of the checkpoint, in one file that is replaced but never changed. With the log
// after it, it makes a file copy of a running server restorable (storage/file_copy.hpp).
//
// Use       The Rewriter writes the copies. This class owns the file, and tells which log must stay (stable_policy.hpp).
// Why       A copier lists the log and opens this file in any order. If the file is then older than the copy's start,
//           the log after it has been kept so far, and inotify reports the opening, so it stays. If the file is newer,
//           it is enough alone.
// Threads   one at a time.
// Errors    none returned: the server does not need the file. While there is none, stats() has the reason. It is removed
//           when a disk runs short of space.
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/checkpoint.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/stable_policy.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <utility>

namespace zabd::storage {

class StableCheckpoint {
public:
    explicit StableCheckpoint(StableOptions options) : options_(std::move(options)) {}

    /// Nothing happens before the first call.
    void note_log(const LogGrowth& log) { log_ = log; }
    /// Looks at the file, its readers and the free space. `checkpoint` describes the real checkpoint.
    void update(const CheckpointMeta& checkpoint, Instant now);
    /// True: the caller must copy the checkpoint, and then call replace() or note_failure().
    [[nodiscard]] bool renew_if_due(const CheckpointMeta& checkpoint, Instant now);
    /// Takes the file from the directory `copy`, and may leave the former one there.
    Result<void> replace(const std::filesystem::path& copy, Zxid zxid, Instant now);
    void note_failure(const Error& reason, Instant now);

    /// Time alone may change something.
    [[nodiscard]] bool waits() const { return policy_.has_former() || !problem_.empty(); }
    [[nodiscard]] StableStats stats() const;

private:
    [[nodiscard]] std::filesystem::path file() const { return options_.directory / "data.mdb"; }
    [[nodiscard]] std::uint64_t interval_bytes(const CheckpointMeta& checkpoint) const;
    [[nodiscard]] Result<void> check_space(std::uint64_t bytes_more) const;
    void measure_spare_space(const CheckpointMeta& checkpoint);
    void find_file(const CheckpointMeta& checkpoint, Instant now);
    void remove_file(Instant now);
    void watch_file();
    void note_readers(Instant now);

    StableOptions options_;
    StablePolicy policy_;
    std::optional<LogGrowth> log_;
    bool looked_ = false;  // for the file of an earlier run
    bool has_file_ = false;
    Descriptor events_;  // of inotify
    int watch_ = -1;     // on the file. Without one, it always counts as opened
    Instant retry_at_{};
    std::uint64_t log_disk_spare_bytes_ = 0;
    std::string problem_;
};

}  // namespace zabd::storage
