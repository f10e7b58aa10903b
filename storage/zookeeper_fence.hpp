// Keeps Apache ZooKeeper from starting on a directory that zabd has taken over. It would serve its stale files, or an
// empty tree if they are gone.
//
// Format    DIR/version-2/log.+7fffffffffffffff, with a note for the operator. To ZooKeeper that is the newest log. Every
//           start reads it, whatever the snapshots hold, and fails at its header. To every release of zabd it is no log,
//           because of the sign. scripts/migrate knows the name too.
// Why       One new file needs no rename of version-2, which may be a mount point, and leaves no moment in which
//           ZooKeeper would find an empty directory.
// Errors    those of the disk. Each call may be repeated.
#pragma once

#include "base/result.hpp"
#include "storage/layout.hpp"

#include <filesystem>

namespace zabd::storage {

/// `root` is a dataDir or a dataLogDir. Creates version-2 if it is missing.
Result<void> fence_zookeeper(const std::filesystem::path& root);
/// Fences both directories if one shows that ZooKeeper has used it: by version-2, also under a longer name, or by the
/// mark of a migration.
Result<void> fence_former_zookeeper(const Layout& layout);
Result<void> unfence_zookeeper(const std::filesystem::path& root);

}  // namespace zabd::storage
