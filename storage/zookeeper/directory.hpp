// A data directory of Apache ZooKeeper: finds its files.
//
//   DIR/version-2/snapshot.Z[.gz|.snappy]     Z: the last transaction before the snapshot was begun, in hex
//   LOGDIR/version-2/log.Z                    Z: the first transaction in the file; LOGDIR may be DIR
//   DIR/version-2/acceptedEpoch, currentEpoch a number as text; only members of an ensemble have them
//   DIR/myid                                  the number of the member
//
// Effects   reads, and changes nothing.
// Errors    ErrorKind::kBadConfig if this is no such directory; ErrorKind::kCorrupt for an invalid epoch;
//           ErrorKind::kIo.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

struct ZookeeperFile {
    std::filesystem::path path;
    Zxid zxid;  // from its name
};

struct ZookeeperDirectory {
    std::vector<ZookeeperFile> snapshots;  // newest first
    std::vector<ZookeeperFile> logs;       // oldest first
    std::optional<Epoch> accepted_epoch;
    std::optional<Epoch> current_epoch;
    std::optional<Epoch> current_epoch_unfinished;  // currentEpoch.tmp: a crash came before it was renamed
    std::optional<std::string> server_number;       // the content of myid

    /// The logs that may hold transactions after `zxid`.
    [[nodiscard]] std::vector<ZookeeperFile> logs_after(Zxid zxid) const;
};

/// `log_root` may be empty: then the logs are in `root` too.
Result<ZookeeperDirectory> list_zookeeper_directory(const std::filesystem::path& root,
                                                    const std::filesystem::path& log_root);

/// "snapshot.1f.gz" -> 0x1f. nullopt: another kind of file, or an unfinished one (.tmp).
[[nodiscard]] std::optional<Zxid> zxid_of_name(std::string_view kind, std::string_view name);
[[nodiscard]] std::string name_of_file(std::string_view kind, Zxid zxid);

inline constexpr std::string_view kZookeeperVersion = "version-2";
inline constexpr std::string_view kSnapshotKind = "snapshot";
inline constexpr std::string_view kLogKind = "log";
inline constexpr std::string_view kAcceptedEpoch = "acceptedEpoch";
inline constexpr std::string_view kCurrentEpoch = "currentEpoch";
inline constexpr std::string_view kServerNumber = "myid";

}  // namespace zabd::storage
