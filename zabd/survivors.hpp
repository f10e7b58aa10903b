// `zabd recover`: begins a new ensemble (backup/new_history.hpp) with the best of the data directories that are left.
//
// Best      as in an election: the highest current epoch, then the highest zxid, of those with a whole history.
// Effects   find() reads. recover() replaces the data of each directory that is there, each in one step, and keeps the
//           former ones in its quarantine. After a crash in between, run it again: the new history is then the best.
// Errors    ErrorKind::kInUse if a server runs; ErrorKind::kBadConfig if no directory has a history, or if their
//           histories cannot be compared; those of the disk.
#pragma once

#include "server/stored_state.hpp"

#include <string>
#include <vector>

namespace zabd::server {

class Survivors {
public:
    /// `members`: the dataDir or the zoo.cfg of each. Some may be missing or damaged.
    static Result<Survivors> find(const std::vector<std::string>& members);

    /// What each one has, what recover() would do, and what may be lost.
    [[nodiscard]] std::string plan() const;
    /// Returns a report, with the next steps.
    Result<std::string> recover();

private:
    struct Directory {
        std::filesystem::path data_dir;
        std::filesystem::path log_dir;
    };

    Survivors() = default;
    static Result<Directory> directory_of(const std::string& member);
    /// Returns what it has.
    Result<std::string> add(const Directory& directory);

    std::vector<Directory> reachable_;
    std::string findings_;
    StoredState best_;
    std::filesystem::path best_place_;
    Epoch epoch_highest_ = 0;
};

}  // namespace zabd::server
