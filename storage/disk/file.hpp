// Access to files: the only place through which the log and the hard state reach the disk.
//
// Rules     Bytes written with write_at() survive a power loss after sync_data() or sync_all() has returned, and the
//           name of a file after sync_directory() has. Nothing else is durable.
// Threads   A FileSystem may be used from any thread, a File from one at a time.
// Errors    Failures are returned: ErrorKind::kNoSpace for a full disk or quota, ErrorKind::kBadBlock for a read that
//           gives EIO, else ErrorKind::kIo. The text names the file, the call and errno. Interrupted and partial system
//           calls are continued here; callers never see them.
//
// Tests replace real_file_system() with a disk that fails.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

class File {
public:
    virtual ~File() = default;

    /// Reads until `into` is full or the file ends. Returns the number of bytes read.
    virtual Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) = 0;
    virtual Result<void> write_at(std::uint64_t offset, std::string_view content) = 0;
    /// Reserves disk space for the first `bytes` of the file. ErrorKind::kNoSpace comes here, before anything is
    /// written.
    virtual Result<void> allocate(std::uint64_t bytes) = 0;
    /// Waits until the disk has taken these bytes, so that a later fsync has less to do. Makes nothing durable.
    virtual Result<void> write_back(std::uint64_t /*offset*/, std::uint64_t /*bytes*/) { return {}; }
    /// Syncs the content, and the metadata that is needed to read it back.
    virtual Result<void> sync_data() = 0;
    virtual Result<void> sync_all() = 0;
    virtual Result<std::uint64_t> size() = 0;
    /// Makes later reads come from the disk if possible: after a failed fsync the page cache holds pages that the disk
    /// never got.
    virtual void drop_cache() = 0;
    /// A hint: the whole file will be read soon.
    virtual void read_ahead() {}
    /// From now on only whole blocks are written, and nothing is read through this object. Where the file system allows
    /// it, they go straight to the disk. They are durable only after an fsync, as ever.
    /// That saves CPU time, but other readers of the file find nothing in the page cache.
    virtual void bypass_cache() {}
    /// Tells a FileWatch that the file has this content here, and that a stale copy would not. Other files ignore it.
    virtual void track(std::uint64_t /*offset*/, std::string_view /*content*/) {}
};

class FileSystem {
public:
    virtual ~FileSystem() = default;

    /// Opens an existing file for reading and writing.
    virtual Result<std::unique_ptr<File>> open(const std::filesystem::path& path) = 0;
    /// Needs no permission to write.
    virtual Result<std::unique_ptr<File>> open_to_read(const std::filesystem::path& path) { return open(path); }
    /// Creates an empty file, or empties an existing one. Owner and group may read it; with `secret` only the owner.
    virtual Result<std::unique_ptr<File>> create(const std::filesystem::path& path, bool secret = false) = 0;
    virtual Result<void> rename(const std::filesystem::path& from, const std::filesystem::path& to) = 0;
    virtual Result<void> remove(const std::filesystem::path& path) = 0;
    virtual Result<void> sync_directory(const std::filesystem::path& directory) = 0;
    /// The names of all entries, in ascending order.
    virtual Result<std::vector<std::string>> list(const std::filesystem::path& directory) = 0;
};

enum class EntryKind : std::uint8_t { kMissing, kFile, kDirectory, kBrokenLink };

/// A file system with its directories. An error of a question is no answer: it never means that something is missing.
class Volume : public FileSystem {
public:
    /// Follows symbolic links.
    virtual Result<EntryKind> kind_of(const std::filesystem::path& path) = 0;
    virtual Result<void> make_directory(const std::filesystem::path& path) = 0;
    /// May move one file after the other. If that is interrupted, the next call moves the rest.
    virtual Result<void> move_directory(const std::filesystem::path& from, const std::filesystem::path& to) = 0;
    /// Follows no symbolic link.
    virtual Result<void> remove_tree(const std::filesystem::path& path) = 0;

    /// True also for a broken link, whose target may be on a disk that is not mounted.
    Result<bool> exists(const std::filesystem::path& path);
    /// As list(), but empty if there is no such directory.
    Result<std::vector<std::string>> list_if_present(const std::filesystem::path& directory);
    /// Creates the directory and its parents, as far as they are missing. Each new entry is durable.
    Result<void> make_directories(const std::filesystem::path& path);
};

Volume& real_file_system();

/// Uses the memory of `buffer`.
Result<std::string> read_contents(File& file, std::string buffer = {});

Result<std::string> read_file(FileSystem& files, const std::filesystem::path& path);

/// As File::write_back(); 0 bytes means up to the end. Uses fdatasync where the kernel, the file system or a seccomp
/// filter does not offer sync_file_range. False: errno has the cause.
[[nodiscard]] bool write_back_range(int descriptor, std::uint64_t offset, std::uint64_t bytes);

/// Overwrites the bytes from `begin` up to `end` with zeros. They go to the disk in slices, as the fsyncs of other
/// files would wait behind one large write.
Result<void> write_zeros(File& file, std::uint64_t begin, std::uint64_t end);

/// Replaces the file at `path` by one with this content. After a crash either the old file is there or the new one,
/// complete.
Result<void> replace_file(FileSystem& files, const std::filesystem::path& path, std::string_view content,
                          bool secret = false);

/// The error of a failed system call: "PATH: cannot CALL: reason".
Error system_error(int error_number, const std::filesystem::path& path, std::string_view call);

/// The stored data are damaged or unreadable, unlike after a lack of permissions, memory or descriptors.
[[nodiscard]] inline bool is_damage(const Error& error) {
    return error.code == ErrorKind::kCorrupt || error.code == ErrorKind::kBadBlock;
}
/// Stops the process after a failed write or fsync, because it is unknown what reached the disk. `part` begins the
/// message: "log", "checkpoint".
[[noreturn]] void stop_after_disk_error(std::string_view part, const Error& error);

}  // namespace zabd::storage
