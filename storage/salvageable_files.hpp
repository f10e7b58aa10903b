// Finds the log and the checkpoint of a stopped server, whatever else is corrupt or missing. Changes nothing.
//
// The place is a dataDir, or a directory that has log and checkpoint right in it, such as a quarantine.
//
// Errors    ErrorKind::kInUse if a server runs there; ErrorKind::kUnsupported for a later format; those of the disk.
#pragma once

#include "base/hard_state.hpp"
#include "base/result.hpp"
#include "storage/layout.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

namespace zabd::storage {

struct SalvageableFiles {
    std::filesystem::path checkpoint;  // these three need not exist
    std::filesystem::path stable_checkpoint;
    std::filesystem::path log;
    std::optional<std::uint64_t> identity{};  // that they must have. nullopt: `format` is corrupt or missing
    Result<HardState> hard_state{};           // without the members
};

/// nullopt: there is no log and no checkpoint.
Result<std::optional<SalvageableFiles>> find_salvageable_files(const Layout& place);

}  // namespace zabd::storage
