// Copies the checkpoint's records into a new file with full pages, a slice at a time, while batches continue.
//
// - Each slice reads the newest state of the source, and holds no transaction afterwards. It appends the next records
//   in the order of their keys. Copied records that a batch has changed since are copied again at the end. (LMDB's own
//   compacting copy keeps sparse pages as they are.)
// - Each record's checksum is checked when it is read. The counts and the content sum are checked at the end, as at a
//   start.
//
// Bounds    The copy keeps 8 bytes for each record that must be copied again.
// Threads   one at a time: the thread that writes the source, between its batches.
// Errors    those of LmdbEnvironment. The source is only read. After an error the copy must be destroyed.
#pragma once

#include "base/result.hpp"
#include "storage/checkpoint/format.hpp"
#include "storage/checkpoint/lmdb_environment.hpp"
#include "storage/checkpoint/pending_images.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

namespace zabd::storage {

class LmdbCopy {
public:
    /// Begins a copy in `directory`, which must be empty.
    static Result<LmdbCopy> open(const std::filesystem::path& directory);

    /// Call it for each batch that the source has committed since open().
    void note_batch(const CheckpointBatch& batch);
    /// True: the copy has all records of the source.
    Result<bool> copy_slice(LmdbEnvironment& source);
    /// Call it right after copy_slice() has returned true. Returns the copy, durable and published. `meta` is the
    /// source's.
    Result<std::unique_ptr<LmdbEnvironment>> finish(const CheckpointMeta& meta) &&;

private:
    struct Table {
        Database database{};
        std::optional<std::uint64_t> last_id{};  // higher ids have not been copied
        std::deque<std::uint64_t> stale_ids{};   // ascending; none is above last_id
    };
    class Slice;

    explicit LmdbCopy(std::unique_ptr<LmdbEnvironment> target) : target_(std::move(target)) {}

    void note_changes(Database database, const std::vector<std::uint64_t>& ids);
    /// False: the map is too small. Nothing has changed then.
    Result<bool> write_meta(const CheckpointMeta& meta);
    Result<void> check_against(const CheckpointMeta& meta);
    Result<void> grow();

    std::unique_ptr<LmdbEnvironment> target_;
    std::array<Table, 4> tables_{{{Database::kNodes}, {Database::kData}, {Database::kSessions}, {Database::kAcls}}};
    std::uint64_t content_sum_ = 0;  // of the records in the copy
};

}  // namespace zabd::storage
