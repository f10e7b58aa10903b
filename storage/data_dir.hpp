// The data directory: layout, lock and format version.
//
//   DIR/zabd/format        text: format version, what this directory holds, its identity
//   DIR/zabd/lock          locked with flock while the process lives
//   DIR/zabd/hard-state    mode 0600: epochs, generation, the key of session passwords (hard_state.hpp)
//   DIR/zabd/log/          segments (docs/internals/storage.md); log.G with generation G > 0
//   DIR/zabd/checkpoint/   LMDB; checkpoint.G with generation G > 0
//   DIR/zabd/quarantine-N/ a corrupt log and checkpoint (repair.hpp)
//
// Other files are ignored: the admin endpoint keeps its metrics history there, and later versions may add more.
//
// With a separate log directory, zabd/log/ is there, beside a format and a lock of its own.
//
// Errors    ErrorKind::kInUse if another process holds the lock (the text names its pid). ErrorKind::kUnsupported for
//           another format version, for a directory with ZooKeeper's own files (version-2), which are left untouched,
//           for unfinished new data, and for a network file system. ErrorKind::kBadConfig if the two directories do not
//           belong together or are swapped. ErrorKind::kCorrupt if the log directory of this data directory is missing
//           (a disk that is not mounted).
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

namespace zabd::storage {

/// In DIR. Marks an in-place migration, so ZooKeeper's files may be there too (server/convert/in_place_migration.hpp).
inline constexpr const char* kMigrationMarkerFile = "zabd-adopted";
/// In DIR, while new data are being built there (new_directory.hpp).
inline constexpr const char* kUnfinishedDirectory = "unfinished";

class DataDir {
public:
    /// Creates what is missing, durably: directories are synced. `log_root` may be the same directory as `root`.
    static Result<std::unique_ptr<DataDir>> open(const std::filesystem::path& root,
                                                 const std::filesystem::path& log_root);
    /// For a repair: creates and locks the directories, whatever is in them. Call write_formats() last.
    static Result<std::unique_ptr<DataDir>> reclaim(const std::filesystem::path& root,
                                                    const std::filesystem::path& log_root, std::uint64_t identity);
    Result<void> write_formats() const;
    DataDir(const DataDir&) = delete;
    DataDir& operator=(const DataDir&) = delete;

    /// Numbers each pair of log and checkpoint. The pair of the hard state's generation is the valid one.
    using Generation = std::uint64_t;
    [[nodiscard]] std::filesystem::path log_directory(Generation generation) const;
    [[nodiscard]] std::filesystem::path checkpoint_directory(Generation generation) const;
    /// Identifies the files of this directory and generation: a random number, drawn when the directory was created,
    /// plus the generation.
    [[nodiscard]] std::uint64_t identity(Generation generation) const { return identity_ + generation; }
    [[nodiscard]] std::filesystem::path hard_state_path() const { return root_ / "zabd" / "hard-state"; }

    /// Durably creates the two directories of this generation, if they are missing.
    Result<void> make_generation(Generation generation) const;
    /// Removes the log and checkpoint directories of all other generations, whose content is no longer valid.
    Result<void> remove_other_generations(Generation generation) const;
    /// Once a later generation is the valid one, remove_other_generations() moves this one to quarantine instead.
    Result<void> mark_for_quarantine(Generation generation) const;
    [[nodiscard]] bool is_marked_for_quarantine(Generation generation) const;
    /// Durably moves both directories to quarantine-N, where N is the next free number, or that of a move which was
    /// interrupted. Removes the mark. Returns the path.
    Result<std::filesystem::path> quarantine(Generation generation) const;

private:
    DataDir(const std::filesystem::path& root, const std::filesystem::path& log_root);

    Result<void> lock_roots();
    Result<void> lock(const std::filesystem::path& path);
    Result<void> check_or_create();
    Result<void> make_hard_state() const;
    [[nodiscard]] std::filesystem::path quarantine_mark(Generation generation) const;
    [[nodiscard]] std::vector<std::filesystem::path> roots() const;

    std::filesystem::path root_;
    std::filesystem::path log_root_;
    std::uint64_t identity_ = 0;
    std::vector<Descriptor> lock_descriptors_;
};

// The checks below create and change nothing.

/// The error that DataDir::open() would give, as far as it can be known without opening the directory.
Result<void> check_data_dir(const std::filesystem::path& root, const std::filesystem::path& log_root);
/// Fails if `root` has its log elsewhere and `log_root` has no trace of it, for example while a disk is not mounted.
Result<void> check_log_mounted(const std::filesystem::path& root, const std::filesystem::path& log_root);
/// ErrorKind::kInUse if a server has the directory open. Works on a read-only disk.
Result<void> check_unlocked(const std::filesystem::path& root);
/// The pid in the lock file of a directory that is in use; 0 if the holder wrote none. nullopt: it is not in use.
[[nodiscard]] std::optional<pid_t> lock_holder(const std::filesystem::path& root);
/// DataDir::identity() of generation 0. nullopt: the directory has no `format`.
Result<std::optional<std::uint64_t>> identity_in_format(const std::filesystem::path& root);

/// Keeps other servers out of a closed data directory while the only intact state is in this process's memory. They
/// would serve the remaining files, and the repair would then overwrite their writes.
///
/// The lock is on dataDir itself, because zabd/lock may be among the files that were removed. If dataDir is missing
/// too, nothing is reserved.
class DataDirReservation {
public:
    explicit DataDirReservation(const std::filesystem::path& root);

private:
    Descriptor descriptor_;
};

/// ErrorKind::kInUse while a DataDirReservation exists, even in this process.
Result<void> check_unreserved(const std::filesystem::path& root);

// The functions below distinguish data from the stray files of editors, file systems and ZooKeeper's scripts.
//
// Only the names that zabd and ZooKeeper give to logs, checkpoints and snapshots are data. A directory that cannot be
// listed may hold anything.

/// For version-2, or the directory of a log or checkpoint. False if there is no such directory.
[[nodiscard]] bool holds_data(const std::filesystem::path& directory);

/// Whether a directory with this entry still counts as empty. Any other file suggests a mistyped path.
[[nodiscard]] bool is_stray(const std::filesystem::path& entry);

}  // namespace zabd::storage
