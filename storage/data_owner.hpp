// Changes the owner of the files that root has created in a data directory to the service's user.
//
// - The service's user is the first owner other than root of: zabd/ in the dataDir, the dataDir, and the same for the
//   dataLogDir. A missing directory has the owner of its nearest parent. If all are root's, new data go to the
//   package's user `zabd`, if there is one.
// - The change covers zabd/, unfinished/, and the directories that were missing. That user may have put links there:
//   none is followed, and a file with several names stays root's.
// - Nothing happens unless root runs this process, and may change owners.
#pragma once

#include "base/result.hpp"
#include "storage/layout.hpp"

#include <sys/types.h>

#include <filesystem>
#include <vector>

namespace zabd::storage {

class DataOwner {
public:
    /// Construct it before anything is created in the two directories, which may be the same.
    explicit DataOwner(const Layout& layout);

    /// Another file that is being created.
    void add(const std::filesystem::path& path) { trees_.push_back(path); }
    /// Changes the owner of all that exists now.
    Result<void> apply() const;

private:
    /// These return errno, or 0.
    [[nodiscard]] int apply_at(int directory, const char* name) const;
    [[nodiscard]] int apply_below(int directory) const;

    uid_t user_ = 0;
    gid_t group_ = 0;
    std::vector<std::filesystem::path> trees_;
};

}  // namespace zabd::storage
