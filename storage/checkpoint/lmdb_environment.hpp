// The LMDB environment of the checkpoint: one file and its memory map.
//
// - The map never extends beyond the blocks that the disk has allocated for the file, and their allocation is durable.
//   So a commit allocates nothing, and a full disk is noticed while extending the file, before anything is written.
// - A new file appears under its name complete or not at all. A commit is durable when sync() has returned, and
//   published when publish() has: after a crash before that, a start finds the previous state (lmdb_head.hpp).
//
// Rules     There is one object per directory, in one process. A second one is refused (ErrorKind::kInUse); use after a
//           fork stops the process.
// Threads   one at a time.
// Errors    ErrorKind::kCorrupt with the file, also where LMDB crashes (lmdb_guard.hpp); ErrorKind::kNoSpace;
//           ErrorKind::kIo.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/checkpoint/format.hpp"

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

struct MDB_env;
struct MDB_envinfo;
struct MDB_txn;
struct MDB_cursor;

namespace zabd::storage {

struct LmdbAborter {
    void operator()(MDB_txn* transaction) const;
};
/// Aborts the transaction, unless it was committed.
using LmdbTransaction = std::unique_ptr<MDB_txn, LmdbAborter>;

struct LmdbCloser {
    void operator()(MDB_cursor* cursor) const;
};
using LmdbCursor = std::unique_ptr<MDB_cursor, LmdbCloser>;

/// Pages of the whole file.
struct LmdbSpace {
    std::uint64_t page_bytes = 0;
    std::uint64_t pages_mapped = 0;
    std::uint64_t pages_unused = 0;  // not used yet, or free for the next transaction
};

class LmdbEnvironment {
public:
    /// Creates a missing file with `bytes_min` of space.
    static Result<std::unique_ptr<LmdbEnvironment>> open(const std::filesystem::path& directory,
                                                         std::uint64_t bytes_min);
    /// A second, read-only map of the file that `environment` has open. Any one thread may read it while `environment`
    /// is used. It does not protect its pages: while it is read, a read transaction of `environment` must be open.
    static Result<std::unique_ptr<LmdbEnvironment>> open_view(const LmdbEnvironment& environment);
    /// Takes no lock and writes nothing. It shows the state that the file's own first pages name.
    static Result<std::unique_ptr<LmdbEnvironment>> open_to_read(const std::filesystem::path& directory,
                                                                 std::uint64_t map_bytes);
    ~LmdbEnvironment();
    LmdbEnvironment(const LmdbEnvironment&) = delete;
    LmdbEnvironment& operator=(const LmdbEnvironment&) = delete;

    enum class Access { kRead, kWrite };
    /// ErrorKind::kCorrupt also if lock.mdb no longer belongs to data.mdb, because one of them was overwritten.
    Result<LmdbTransaction> begin(Access access);
    /// Returns LMDB's code. The transaction has ended in any case.
    static int commit(LmdbTransaction transaction);
    Result<void> sync();
    /// Waits until the disk has taken all changes, so that sync() has little to do. Makes nothing durable.
    Result<void> write_back();
    /// Makes the newest commit the state that a start finds. Requires sync().
    Result<void> publish();
    Result<LmdbCursor> cursor(MDB_txn* transaction, Database database) const;

    /// Extends file and map to at least `bytes`. No transaction may be open. ErrorKind::kNoSpace: nothing has changed.
    Result<void> extend(std::uint64_t bytes);
    [[nodiscard]] Result<LmdbSpace> space(MDB_txn* transaction) const;
    [[nodiscard]] Result<std::uint64_t> entries(MDB_txn* transaction, Database database) const;
    [[nodiscard]] Result<std::uint64_t> pages(MDB_txn* transaction, Database database) const;

    /// Returns the touched pages of the map to the system. Until then they count as memory of the process.
    void release_pages() const;
    /// Goes back to the published state, as a restart would. No transaction may be open. After an error no other
    /// function may be called.
    Result<void> reopen();
    /// Call it when the directory has got another name.
    void note_rename(std::filesystem::path directory) { directory_ = std::move(directory); }

    /// The number of transactions between the oldest state that another reader holds and the newest one; nullopt if no
    /// reader holds one. Pages freed since that state cannot be reused. Also removes readers whose process has died.
    Result<std::optional<std::uint64_t>> oldest_reader_lag();

    [[nodiscard]] std::string_view map() const { return map_; }
    [[nodiscard]] std::uint64_t file_bytes() const;  // 0: unknown
    [[nodiscard]] unsigned handle(Database database) const { return handles_[static_cast<std::size_t>(database)]; }
    [[nodiscard]] const std::filesystem::path& directory() const { return directory_; }

    [[nodiscard]] Error error_of(int code, std::string_view call) const;
    Result<void> checked(int code, std::string_view call) const;

private:
    explicit LmdbEnvironment(std::filesystem::path directory) : directory_(std::move(directory)) {}

    Result<void> restore();
    Result<void> claim();
    Result<void> make_file() const;
    Result<void> open_file();
    Result<void> open_handles();
    [[nodiscard]] Result<MDB_envinfo> read_info() const;
    Result<void> allocate(std::uint64_t bytes) const;
    [[nodiscard]] Error sync_error() const;
    Result<void> find_page_size();
    Result<void> find_map();
    [[nodiscard]] const void* any_byte() const;
    void close();
    [[nodiscard]] std::filesystem::path file() const { return directory_ / "data.mdb"; }

    std::filesystem::path directory_;
    pid_t owner_ = 0;
    std::optional<std::pair<dev_t, ino_t>> claimed_;  // the directory, whatever its name becomes
    MDB_env* env_ = nullptr;
    std::array<unsigned, kDatabaseNames.size()> handles_{};
    std::string_view map_;
    std::uint64_t page_bytes_ = 0;  // a copy, because LMDB reads the map to tell it
};

Error checkpoint_corruption(const std::filesystem::path& directory, std::string_view what);

}  // namespace zabd::storage
