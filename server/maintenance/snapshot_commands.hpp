// Implements ZooKeeper 3.9's AdminServer commands snapshot and restore.
//
// Threads   one at a time, and not the core thread: all calls block, and use temporary files in the data directory.
#pragma once

#include "server/data/data_access.hpp"
#include "storage/disk/file.hpp"

#include <string>

namespace zabd::server {

struct TakenSnapshot {
    Zxid zxid;
    std::uint64_t bytes = 0;
    std::shared_ptr<storage::File> file;  // already unlinked
};

/// A file in ZooKeeper's format with all that the server had applied at the call.
Result<TakenSnapshot> take_snapshot(const config::Config& config, DataAccess& access);

/// A snapshot for restore_snapshot(), in a temporary file that the destructor removes. There may be one at a time.
class SnapshotUpload {
public:
    explicit SnapshotUpload(const config::Config& config) : path_(config.data_dir / "restore.unfinished") {}
    ~SnapshotUpload() { discard(); }
    SnapshotUpload(const SnapshotUpload&) = delete;
    SnapshotUpload& operator=(const SnapshotUpload&) = delete;

    Result<void> append(std::string_view bytes);
    void discard();
    [[nodiscard]] const std::filesystem::path& path() const { return path_; }

private:
    std::filesystem::path path_;
    std::unique_ptr<storage::File> file_;
    std::uint64_t size_ = 0;
};

struct RestoredSnapshot {
    Result<Zxid> zxid;              // of the snapshot. ErrorKind::kBadConfig: it is not valid, and nothing has changed
    std::shared_ptr<void> pause{};  // the HTTP endpoint stays open for a moment while this lives, for the answer
};

/// Begins a new history with this snapshot (storage/backup/new_history.hpp). A member never loads a state while it
/// takes part in its ensemble (hazard Z-52): the server closes its data, replaces them, and starts again. If the
/// snapshot does not fit into memory beside the tree, it is loaded only after that tree is gone.
RestoredSnapshot restore_snapshot(const config::Config& config, DataAccess& access, SnapshotUpload& upload);
/// nullopt: this data directory was never restored.
[[nodiscard]] std::optional<Millis> time_since_restore(const config::Config& config);

}  // namespace zabd::server
