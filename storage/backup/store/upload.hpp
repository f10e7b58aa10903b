// Writes one object through rclone, and reads it back. That replaces rclone's comparison of checksums, which takes each
// ETag for an MD5, and so deletes every upload to a bucket with SSE-KMS.
//
// Rules     An object that exists is compared. Only a fragment of the same file is replaced. Where that is forbidden, the
//           file is stored under its spare name.
#pragma once

#include "storage/backup/store/rclone.hpp"

#include <filesystem>
#include <string>

namespace zabd::backup {

struct Upload {
    std::string name;
    std::filesystem::path file{};  // absolute. If it is empty, `bytes` are uploaded
    std::string bytes{};
    bool has_new_name = false;  // see StoreOptions
};

/// Returns false if the store has other bytes under the name. Cause::kCold and kForbidden are errors of reading.
Diagnosed<bool> upload(Rclone& rclone, const Upload& what);

/// Without ".gz". Readers of every release prefer that name, and know gzip by its first bytes.
[[nodiscard]] std::string spare_name_of(const std::string& name);

}  // namespace zabd::backup
