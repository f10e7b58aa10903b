// In-place migration: when zabd starts on ZooKeeper's own data directory, it imports the state into zabd/, beside
// version-2, whose files are kept. Before it serves, the caller fences ZooKeeper (storage/zookeeper_fence.hpp).
//
// storage::Layout::migration_marker() is empty during the import, so that a crash leads to another import. Then it
// lists ZooKeeper's files, so that a later start notices if ZooKeeper has written since.
//
// Errors    ErrorKind::kInUse while ZooKeeper runs; ErrorKind::kUnsupported if both kinds of data are there, and zabd's
//           do not continue ZooKeeper's, or if zabd's are gone and no other voter has them; those of import.hpp.
#pragma once

#include "server/convert/import.hpp"

#include <optional>

namespace zabd::server {

struct MigrationOptions {
    std::filesystem::path data_dir;
    std::filesystem::path log_dir;
    bool member = false;  // of an ensemble with another voter
};

enum class Migration {
    kNone,  // there are no files of ZooKeeper, or they were migrated before
    kDue,
    kEmptied,  // a member's zabd/ was removed after the migration. It must not vote with ZooKeeper's stale files
};

/// Changes nothing.
Result<Migration> check_migration(const MigrationOptions& options);
/// Call it after check_migration() has returned kDue. nullopt: version-2 has no data.
Result<std::optional<ImportReport>> migrate_in_place(const MigrationOptions& options);

}  // namespace zabd::server
