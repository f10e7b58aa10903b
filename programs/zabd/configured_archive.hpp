// What `zabd verify` and `zabd restore` learn from a member's zoo.cfg.
#pragma once

#include "config/config.hpp"
#include "storage/backup/reading_plan.hpp"
#include "storage/backup/restore.hpp"

#include <memory>
#include <vector>

namespace zabd::programs {

using Stores = std::vector<std::unique_ptr<backup::Store>>;

/// `place` with the configuration's credentials. If it is empty: the configured directory and bucket, at least one.
Result<Stores> stores_of(const config::BackupConfig& config, const std::string& place);

/// The one that has the highest zxid. Prints what each has, if there is a choice. A bucket that fails is an error,
/// because it may have more.
Result<std::unique_ptr<backup::Store>> furthest_of(Stores stores);

/// Where the regular check of this archive keeps its record: in the user's cache directory.
[[nodiscard]] backup::RecordPlace record_place(const backup::Store& store, const std::string& config_file);

/// ErrorKind::kInUse if the server runs.
Result<backup::ReplacedData> data_to_replace(const storage::Layout& layout);

}  // namespace zabd::programs
