// `zabd restore`: creates data directories from a backup, or from any point in time that an archive covers.
//
// Effects   reads the store. Each directory appears complete and durable, or not at all (storage/new_directory.hpp).
// Errors    ErrorKind::kBadConfig for a wrong path, recovery target or epoch; ErrorKind::kCorrupt; disk errors.
#pragma once

#include "base/lineage.hpp"
#include "base/result.hpp"
#include "storage/backup/progress.hpp"
#include "storage/backup/recovery_target.hpp"
#include "storage/backup/store/store.hpp"

#include <filesystem>
#include <vector>

namespace zabd::znode {
class Tenants;
}

namespace zabd::backup {

/// A member's data that a restore sets aside, as far as they can be read.
struct ReplacedData {
    HistoryId history{};
    Zxid zxid{};
    Epoch epoch = 0;
};

struct RestoreOptions {
    std::string command;                          // for further members, without the options that the restore adds
    std::vector<std::filesystem::path> to;        // one for each member
    std::vector<std::filesystem::path> log_to{};  // empty, or one for each entry of `to`
    RecoveryTarget target{};
    std::vector<Store*> archives{};      // besides the source: they may have later revocations of credentials
    std::optional<HistoryId> history{};  // the history to restore, if there are several
    std::optional<Epoch> epoch{};        // these two: of the new history (new_history.hpp)
    std::optional<HistoryId> id{};
    Purpose purpose = Purpose::kSuccessor;
    bool takes_newest = false;               // history, as newest_history() finds it
    std::optional<ReplacedData> replaced{};  // if set, the only `to` may have data
    Progress* progress = nullptr;
};

/// "billing (/billing), search (/teams/search)", or "none". Leaves out a record that has lost its subtree.
[[nodiscard]] std::string tenants_text(const znode::Tenants& tenants);

/// Returns a report for the operator.
Result<std::string> restore(Store& store, const RestoreOptions& options);

}  // namespace zabd::backup
