// `zabd recover`: begins a new history (storage/backup/new_history.hpp) with the best of the data that are left.
//
// - zab/repair.hpp chooses the best state. A directory without a history is represented by its newest quarantine.
// - The targets are the given directories that can be written, and whose `format` and `hard-state` are intact.
//
// Effects   find() reads. recover() replaces the data of each target in one step, and keeps the former ones in its
//           quarantine. After a crash in between, run it again: the new history is then the best.
// Errors    ErrorKind::kInUse if a server runs; ErrorKind::kBadConfig if no directory has a history, or if their
//           histories conflict; ErrorKind::kCorrupt if a corrupt directory needs a new one; those of the disk.
#pragma once

#include "config/jvm_flags.hpp"
#include "server/maintenance/stored_state.hpp"
#include "zab/repair.hpp"

#include <set>
#include <string>
#include <vector>

namespace zabd::programs {

class RecoveryCandidates {
public:
    /// `members`: the zoo.cfg, the dataDir or a quarantine of each. Some may be missing or corrupt. `more_targets`:
    /// empty directories, each as a zoo.cfg or a dataDir.
    static Result<RecoveryCandidates> find(const std::vector<std::string>& members,
                                           const std::vector<std::string>& more_targets, config::Scripts scripts);

    /// What each one has, what recover() would do, and what may be lost.
    [[nodiscard]] std::string plan() const;
    /// Returns a report, with the next steps.
    Result<std::string> recover(Purpose purpose);

private:
    RecoveryCandidates() = default;
    /// Also looks at the archive that a zoo.cfg names.
    Result<storage::Layout> place_of(const std::string& member, config::Scripts scripts);
    Result<void> add(const storage::Layout& place);
    /// Returns whether it has a history.
    Result<bool> consider(const storage::Layout& place, server::StoredState stored);
    void note(const storage::Layout& place, const std::string& finding);

    std::vector<std::filesystem::path> seen_;
    std::vector<storage::Layout> targets_;
    std::optional<Error> irreplaceable_;  // the corruption of a directory that would otherwise be a target
    std::string findings_;
    std::vector<zab::RecoverySource> candidates_;
    std::vector<std::filesystem::path> places_;  // of the candidates
    server::StoredState best_;
    std::filesystem::path best_place_;
    Epoch epoch_highest_ = 0;
    std::set<std::filesystem::path> archives_;  // that were read
    Zxid archived_{};
};

}  // namespace zabd::programs
