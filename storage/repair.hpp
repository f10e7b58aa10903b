// The on-disk part of every repair (zab/repair.hpp): gives the closed data directory a new generation, and moves the
// old ones to quarantine.
//
// Rules     Nothing in the directory is read, and all of it may be missing. One rename of the hard state switches to
//           the new generation, when that is durable.
// Errors    ErrorKind::kInUse if a server runs there; those of the disk. The call may be repeated.
#pragma once

#include "base/log_record.hpp"
#include "base/state_images.hpp"
#include "storage/hard_state.hpp"
#include "storage/salvageable_files.hpp"

#include <functional>
#include <span>

namespace zabd::storage {

/// What a data directory holds besides log and checkpoint.
struct Metadata {
    std::uint64_t identity = 0;  // as in `format`
    StoredHardState hard_state;
};
/// Changes nothing. nullopt: the directory has no data. An error: DataDir or HardStateFile would refuse it.
Result<std::optional<Metadata>> read_metadata(const DataPlace& place);

struct IntactHistory {
    std::function<void(const std::function<void(StateImages)>&)> for_each_images;  // of the state at `zxid`
    Zxid zxid;
    std::span<const LogRecord> tail;  // the records after it
};

/// Without `history` the hard state says that there is none. Returns the path of the quarantine.
Result<std::filesystem::path> replace_generation(const DataPlace& place, Metadata metadata,
                                                 const std::optional<IntactHistory>& history);

}  // namespace zabd::storage
