// The on-disk part of every repair (zab/repair.hpp): gives the locked data directory a new generation, and moves the
// old ones to quarantine.
//
// Rules     No file in the directory is read, and all may be missing. One rename of the hard state switches to
//           the new generation, when that is durable.
// Errors    those of the disk. The call may be repeated.
#pragma once

#include "base/log_record.hpp"
#include "base/state_images.hpp"
#include "storage/format_file.hpp"
#include "storage/generations.hpp"

#include <functional>
#include <vector>

namespace zabd::storage {

/// Changes nothing. nullopt: the directory has no data. An error: a start would refuse its formats or its hard state.
Result<std::optional<Metadata>> read_metadata(Volume& files, const Layout& layout);

struct IntactHistory {
    std::function<void(const std::function<void(StateImages)>&)> for_each_images;  // of the state at `zxid`
    Zxid zxid;
    std::vector<LogRecord> tail{};  // the records after it
};

/// Without `history` the hard state says that there is none. Returns the path of the quarantine.
Result<std::filesystem::path> replace_generation(const Generations& generations, StoredHardState state,
                                                 const std::optional<IntactHistory>& history);

}  // namespace zabd::storage
