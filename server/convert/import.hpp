// `zabd import`: converts a data directory of Apache ZooKeeper for zabd.
//
// - The state is the newest readable snapshot and the whole log after it, as ZooKeeper itself would load them. Digests
//   in these files are compared with the resulting tree.
// - A corrupt snapshot is skipped only if the log leads from an older one at least as far, without a gap.
// - A transaction that the log repeats is applied once. Two different ones with the same zxid are corruption.
// - Ephemerals of sessions that have ended are deleted, and the usage of quotas is counted again.
// - Epochs and session ids are kept, so the new directory continues the same server or ensemble member.
//
// Effects   reads FROM, and creates TO (storage/new_directory.hpp) complete and durable, or not at all. ZooKeeper
//           cannot start in TO (storage/zookeeper_fence.hpp).
// Errors    ErrorKind::kBadConfig for a wrong FROM or TO; ErrorKind::kCorrupt, with file and byte, for corruption and
//           for missing transactions; ErrorKind::kInUse while ZooKeeper runs in FROM; errors of the disk.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "storage/new_directory.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace zabd::server {

struct ImportOptions {
    std::filesystem::path from;
    std::filesystem::path log_from{};  // empty: from
    std::filesystem::path to;
    bool check_digests = true;  // false: a wrong digest gives a note, not an error
};

struct ImportReport {
    Zxid zxid;
    Epoch accepted_epoch = 0;
    Epoch current_epoch = 0;
    std::size_t nodes = 0;
    std::size_t sessions = 0;
    std::filesystem::path snapshot;    // empty: the log has everything
    std::uint64_t transactions = 0;    // from the log after the snapshot
    std::vector<std::string> notes{};  // about skipped files and records, and accepted differences
};

Result<ImportReport> import_zookeeper(const ImportOptions& options);
/// The same into the directory that `open_target` gives. It is called only after all files were read and checked.
using OpenTarget = std::function<Result<std::unique_ptr<storage::NewDirectory>>()>;
Result<ImportReport> import_zookeeper(const ImportOptions& options, const OpenTarget& open_target);
[[nodiscard]] std::string text_of(const ImportReport& report);

}  // namespace zabd::server
