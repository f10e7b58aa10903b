// A disk in memory. Over a power cut it keeps what a real disk must keep, and of everything else an arbitrary part.
//
// Rules     File content survives once the file was synced, a name once its directory was synced. Anything else
//           survives or not, in any combination: each sector of 512 bytes and each change of a name for itself.
//           unsynced() lists them, and crash() is told which survive. A sector is never torn within itself.
//           A directory whose name is lost takes its files along. Files may also be put where no directory was made.
// Use       After cut_after(n), n more changing calls are executed, and the power goes during the next one. After that
//           nothing works until restart().
// Errors    `before_call` can make any call fail. After a failed sync each sector is on the disk or not, but in both
//           cases it is clean in memory, so a later sync does not write it again (Linux behaves like this). A failed
//           write is half done.
// Bounds    The disk has `capacity` bytes, shared by the files and by `reserved`, which is everything else on the disk.
//           `overwriting` says whether existing content can be overwritten without free space.
// Threads   one.
#pragma once

#include "storage/disk/file.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::sim {

enum class DiskCall : std::uint8_t {
    kOpen,
    kRead,
    kList,
    kStat,
    kCreate,  // this one and all below change something
    kAllocate,
    kWrite,
    kSync,
    kRename,
    kRemove,
    kMakeDirectory,
    kSyncDirectory,
    kCommit,  // of the CheckpointTwin
};

[[nodiscard]] std::string_view name_of(DiskCall call);
[[nodiscard]] constexpr bool changes(DiskCall call) { return call >= DiskCall::kCreate; }

class Disk final : public storage::Volume {
public:
    using Path = std::filesystem::path;
    static constexpr std::uint64_t kSectorBytes = 512;

    Disk() = default;
    /// A copy of the files with their unsynced changes, but without the hooks.
    [[nodiscard]] Disk clone() const;

    // --- storage::Volume ---
    Result<std::unique_ptr<storage::File>> open(const Path& path) override;
    Result<std::unique_ptr<storage::File>> create(const Path& path, bool secret) override;
    Result<void> rename(const Path& from, const Path& to) override;
    Result<void> remove(const Path& path) override;
    Result<void> sync_directory(const Path& directory) override;
    Result<std::vector<std::string>> list(const Path& directory) override;
    Result<storage::EntryKind> kind_of(const Path& path) override;
    Result<void> make_directory(const Path& path) override;
    Result<void> move_directory(const Path& from, const Path& to) override;
    Result<void> remove_tree(const Path& path) override;

    // --- failures ---
    /// Called before every call. If it returns an error, the call fails with it.
    std::function<std::optional<ErrorKind>(DiskCall, const Path&)> before_call;
    /// Decides what a failing call still leaves on the disk: half of a write, or a sector of a sync. Not set: nothing.
    std::function<bool()> coin;
    std::uint64_t capacity = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t reserved = 0;
    /// kAtWrite: a write needs as much free space as it has bytes, and fails completely without it (ZFS, btrfs).
    /// kAtSync: a sync needs free space for everything unsynced, and fails like any other sync without it (thin
    /// volumes).
    enum class Overwriting : std::uint8_t { kInPlace, kAtWrite, kAtSync } overwriting = Overwriting::kInPlace;

    /// Changing calls so far.
    [[nodiscard]] std::uint64_t calls() const { return calls_; }
    void cut_after(std::uint64_t calls) { calls_left_ = calls; }
    void do_not_cut() { calls_left_.reset(); }
    [[nodiscard]] bool cut() const { return cut_; }
    [[nodiscard]] std::uint64_t used_bytes() const;

    /// One call for something on the disk that is not a file. It counts and can fail like the calls for files.
    Result<void> call(DiskCall call, const Path& path);

    // --- power ---
    struct Unsynced {
        std::uint64_t order = 0;                // of writing
        std::optional<std::uint64_t> sector{};  // of the inode; nullopt: a change of a name
        std::uint64_t number = 0;               // of the inode, or of the change
    };
    /// What a power cut may lose, in the order in which it was written. Sectors whose content has not changed are left
    /// out.
    [[nodiscard]] std::vector<Unsynced> unsynced() const;
    /// The power is gone. Of unsynced(), the entries with `kept` set survive. Restarts the disk too.
    void crash(const std::vector<bool>& kept);
    /// Calls work again. Nothing is lost, because the machine stayed up.
    void restart();

    // --- for a test to look at, and to corrupt ---
    [[nodiscard]] std::vector<Path> paths() const;  // of the files
    [[nodiscard]] std::string content(const Path& path) const { return files_.at(path)->now; }
    /// Puts a file there as if it had been written and synced.
    void put(const Path& path, std::string content);
    /// Takes the content of another disk. No power cut is pending then; the hooks stay.
    void become(const Disk& other);

private:
    struct Inode {
        std::uint64_t number = 0;
        bool directory = false;
        std::string now;
        std::string durable;
        std::map<std::uint64_t, std::uint64_t> dirty;  // unsynced sectors, and when they were written

        void write(std::uint64_t offset, std::string_view bytes, std::uint64_t order);
        void keep(std::uint64_t sector);
        [[nodiscard]] bool differs(std::uint64_t sector) const;
        void sync();
        void fail_sync(const std::function<bool()>& survives);
        void drop_cache();
    };
    using InodePtr = std::shared_ptr<Inode>;
    using Files = std::map<Path, InodePtr>;

    /// A change of a name that is not synced yet.
    struct NameChange {
        std::uint64_t order = 0;
        Path from;       // the name that disappears; empty: none
        Path to;         // the name that appears; empty: none
        InodePtr inode;  // the file behind `to`

        [[nodiscard]] const Path& path() const { return to.empty() ? from : to; }
        void apply_to(Files& files) const;
    };
    class Handle;

    /// What happens to a call: it is executed, or left half done with an error.
    struct Verdict {
        std::optional<Error> error;
        bool in_flight = false;  // the power goes during the call
    };
    Verdict judge(DiskCall call, const Path& path);
    Result<void> change_names(DiskCall call, NameChange change);
    void make_names_durable(const Path& directory);
    [[nodiscard]] std::map<std::uint64_t, InodePtr> inodes() const;
    [[nodiscard]] bool fits(std::uint64_t more_bytes) const;

    Files files_;
    Files durable_;
    std::vector<NameChange> name_changes_;
    std::uint64_t inode_last_ = 0;
    std::uint64_t order_last_ = 0;
    std::uint64_t calls_ = 0;
    std::optional<std::uint64_t> calls_left_;
    bool cut_ = false;
};

}  // namespace zabd::sim
