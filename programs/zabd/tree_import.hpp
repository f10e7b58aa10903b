// `zabd import --tree`: creates a data directory from an export of nodes (ops/subtree/export_reader.hpp).
//
// - Unlike a client, it can set versions, zxids, times and sequence counters of any size.
// - The state begins a new history, as a restored one does (storage/backup/new_history.hpp). It depends only on the
//   export and its path, not on the clock, so that each member can import for itself.
//
// Bounds    The tree is held in memory, as by the server that will load it.
// Effects   The directory appears complete and durable, or not at all (storage/new_directory.hpp).
// Errors    ErrorKind::kBadConfig for a wrong argument; ErrorKind::kMalformed for a faulty export; disk errors.
#pragma once

#include "base/ids.hpp"
#include "base/lineage.hpp"
#include "base/result.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace zabd::programs {

struct TreeImportOptions {
    std::string file;  // "-": standard input
    std::string path;  // of the exported root
    std::filesystem::path to;
    std::filesystem::path log_to{};  // empty: to
    std::optional<Epoch> epoch{};    // these two: of the new history
    std::optional<HistoryId> id{};
    bool incomplete = false;   // accept an export that lacks nodes
    bool leaves_open = false;  // accept the open nodes of a tenant
};

/// Returns a report for the operator.
Result<std::string> import_tree(const TreeImportOptions& options);

}  // namespace zabd::programs
