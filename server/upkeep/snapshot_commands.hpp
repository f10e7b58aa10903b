// The work of ZooKeeper 3.9's commands snapshot and restore.
//
// Threads   one at a time, and not the io thread: both block, and share a temporary file in the data directory.
#pragma once

#include "server/data_access.hpp"
#include "storage/disk/file.hpp"

#include <string>

namespace zabd::server {

struct TakenSnapshot {
    Zxid zxid;
    std::uint64_t bytes = 0;
    std::shared_ptr<storage::File> file;  // has no name any more
};

/// A file in ZooKeeper's format with all that the server had applied at the call.
Result<TakenSnapshot> take_snapshot(const Config& config, DataAccess& access);

struct RestoredSnapshot {
    Result<Zxid> zxid;              // of the snapshot. ErrorKind::kBadConfig: it is not valid, and nothing has changed
    std::shared_ptr<void> pause{};  // the HTTP endpoint stays open for a moment while this lives, for the answer
};

/// Begins a new history with this snapshot (backup/new_history.hpp). A member never loads a state while it takes part in
/// its ensemble (hazard Z-52): the server closes its data, replaces them, and starts again.
RestoredSnapshot restore_snapshot(const Config& config, DataAccess& access, std::string snapshot);
/// nullopt: this data directory has had none.
[[nodiscard]] std::optional<milliseconds> time_since_restore(const Config& config);

}  // namespace zabd::server
