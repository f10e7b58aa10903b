// `zabd restore`: makes data directories with the state of a backup, or of any moment of an archive.
//
// Effects   reads FROM. Each directory appears complete and durable, or not at all (storage/new_directory.hpp).
// Errors    ErrorKind::kBadConfig for a wrong place, moment or epoch; ErrorKind::kCorrupt; errors of the disk.
#pragma once

#include "backup/recovery_target.hpp"
#include "base/lineage.hpp"
#include "base/result.hpp"

#include <filesystem>
#include <vector>

namespace zabd::backup {

struct RestoreOptions {
    std::filesystem::path from;
    std::vector<std::filesystem::path> to;        // one for each member
    std::vector<std::filesystem::path> log_to{};  // none, or as many
    RecoveryTarget target{};
    std::optional<HistoryId> history{};  // whose line to follow, if there is a choice
    std::optional<Epoch> epoch{};        // these two: of the new history (new_history.hpp)
    std::optional<HistoryId> id{};
};

/// Returns a report for the operator.
Result<std::string> restore(const RestoreOptions& options);

}  // namespace zabd::backup
