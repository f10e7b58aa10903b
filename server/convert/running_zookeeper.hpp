// Detects a ZooKeeper server that still runs on a data directory, so that no conversion misses its later writes.
// ZooKeeper takes no lock. So this looks for its process and for an open log, and notices files that change.
//
// Effects   none on the disk.
// Errors    ErrorKind::kInUse; those of storage/zookeeper/directory.hpp.
// Bounds    A ZooKeeper is missed if /proc does not show it, as in another container, and it has not written since its
//           start. If its files belong to another user or are on a network, it must write during the conversion.
#pragma once

#include "base/result.hpp"
#include "storage/layout.hpp"

#include <string>
#include <vector>

namespace zabd::server {

Result<void> check_zookeeper_stopped(const storage::Layout& place);

/// The names of snapshots and logs, and the checksum of the last log. Sizes would not do, because logs are allocated
/// ahead, nor times, which a copy changes. Empty: there are no data.
using ZookeeperFingerprint = std::vector<std::string>;
Result<ZookeeperFingerprint> fingerprint_of_zookeeper(const storage::Layout& place);
/// As check_zookeeper_stopped(), and the files must still be as `before`.
Result<void> check_zookeeper_unchanged(const storage::Layout& place, const ZookeeperFingerprint& before);

}  // namespace zabd::server
