// Detects that another process has removed or replaced a file in use. Write errors would not reveal that, because
// writes to an unlinked file succeed.
//
// - A file's name must lead to the same inode, the file must not be shorter, and bytes that we have synced lately must
//   still be there. So a copy over the file is noticed, but not a new owner, mode, time or hard link.
// - Files that are opened for writing through this FileSystem are watched, and its calls raise no alarm. A write gains
//   no system call. Other writers use track() and release().
// - After an alarm the directory may belong to another server, so no file in it is created, renamed or removed. Such
//   calls, and calls that failed because of the change, return ErrorKind::kNoSpace, so that their callers wait as on a
//   full disk. Any other error would end the process, whose memory may hold the only copy.
//
// Threads   any. A file has one writer. No lock is held during a system call.
#pragma once

#include "base/system/worker.hpp"
#include "storage/disk/file.hpp"

#include <atomic>
#include <chrono>
#include <filesystem>
#include <map>
#include <mutex>
#include <vector>

namespace zabd::storage {

class FileWatch final : public Volume {
public:
    static constexpr std::chrono::milliseconds kInterval{250};

    /// Starts a thread that calls check() every kInterval.
    void start();
    /// Checks all files now, or those in `place`. ErrorKind::kCorrupt: this or an earlier check has raised the alarm.
    Result<void> check(const std::filesystem::path& place = {});
    /// These two do no I/O. An alarm is permanent, and finding() describes the first one.
    [[nodiscard]] bool alarmed() const { return alarmed_; }
    [[nodiscard]] std::string finding() const;

    /// Starts watching the file. It must keep its inode and its current first `bytes`.
    void track(const std::filesystem::path& path, std::size_t bytes);
    /// Checks this file, or the files in this directory, one last time and stops watching them.
    void release(const std::filesystem::path& place);

    Result<std::unique_ptr<File>> open(const std::filesystem::path& path) override;
    Result<std::unique_ptr<File>> open_to_read(const std::filesystem::path& path) override;
    Result<std::unique_ptr<File>> create(const std::filesystem::path& path, bool secret) override;
    Result<void> rename(const std::filesystem::path& from, const std::filesystem::path& to) override;
    Result<void> remove(const std::filesystem::path& path) override;
    Result<void> sync_directory(const std::filesystem::path& directory) override;
    Result<std::vector<std::string>> list(const std::filesystem::path& directory) override;
    Result<EntryKind> kind_of(const std::filesystem::path& path) override;
    Result<void> make_directory(const std::filesystem::path& path) override;
    Result<void> move_directory(const std::filesystem::path& from, const std::filesystem::path& to) override;
    Result<void> remove_tree(const std::filesystem::path& path) override;

private:
    struct Expected;
    class WatchedFile;
    using Entry = std::shared_ptr<Expected>;  // shared with the open file, whose name may change

    /// Watches the file that has this name now, unless the name is watched already.
    Entry add(const std::filesystem::path& path, const Entry& renamed = {});
    /// As release() for one file. nullptr: it was not watched.
    Entry untrack(const std::filesystem::path& path);
    [[nodiscard]] std::vector<std::filesystem::path> watched_in(const std::filesystem::path& place) const;
    void check_file(const std::filesystem::path& path);
    void alarm(const std::filesystem::path& path, std::string_view what);  // under the lock
    template <class Call>
    auto unless_alarmed(const Call& call) -> decltype(call());

    mutable std::mutex mutex_;  // guards the next two, and what the entries point to
    std::map<std::filesystem::path, Entry> entries_;
    std::string finding_;
    std::atomic<bool> alarmed_ = false;
    Worker worker_{Worker::AtEnd::kDrop};
};

// Waits for another program to finish its work on files.

/// Returns when nothing below the directories has changed for a quarter of a second, or after ten seconds.
void wait_for_quiescence(const std::vector<std::filesystem::path>& directories);

}  // namespace zabd::storage
