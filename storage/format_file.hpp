// The file `format`, which makes a directory a data directory, and ties a dataLogDir to its dataDir.
//
// Format    Text: the version of the format, what the directory holds, and its identity, which is a random number.
//           While the data have tenants, the dataDir has another version, which releases before 0.7.0 refuse.
// Order     It is written after the hard state and before the first log or checkpoint, and that of the dataDir last.
// Errors    ErrorKind::kUnsupported for another version. ErrorKind::kBadConfig if the two directories do not belong
//           together or are swapped. ErrorKind::kCorrupt if a format is damaged, or missing beside data.
#pragma once

#include "base/result.hpp"
#include "storage/disk/file.hpp"
#include "storage/hard_state.hpp"
#include "storage/layout.hpp"

#include <cstdint>
#include <optional>

namespace zabd::storage {

/// What a data directory holds besides log and checkpoint.
struct Metadata {
    std::uint64_t identity = 0;
    StoredHardState hard_state;
};

/// Returns the identity of the directory. An unused one is first made a data directory with `initial`.
Result<std::uint64_t> format_if_unused(Volume& files, const Layout& layout, const Metadata& initial);
Result<void> write_formats(Volume& files, const Layout& layout, std::uint64_t identity, bool has_tenants);
/// Durably gives the format of a dataDir the version for data with tenants, or without.
Result<void> mark_format(FileSystem& files, const std::filesystem::path& path, bool has_tenants);

// These change nothing.

Result<bool> format_has_tenants(FileSystem& files, const std::filesystem::path& path);
/// nullopt: the dataDir has no format.
Result<std::optional<std::uint64_t>> read_identity(Volume& files, const Layout& layout);
/// The same, and checks that the two directories belong together, or are both unused.
Result<std::optional<std::uint64_t>> check_formats(Volume& files, const Layout& layout);
/// Fails if the dataDir has its log elsewhere and the dataLogDir shows no trace of it, as while a disk is not mounted.
/// Whatever is wrong with the dataDir itself is left to check_formats().
Result<void> check_log_mounted(Volume& files, const Layout& layout);

}  // namespace zabd::storage
