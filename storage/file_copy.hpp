// Makes a data directory usable whose files were copied one by one, in any order, while its server ran.
//
// In such a copy the checkpoint may be torn, or newer than the log. The log may lack old segments, and has gaps where
// the copier read before the server wrote. But everything up to the copy's start is there: in the stable checkpoint
// (checkpoint/stable_checkpoint.hpp) and the log after it.
//
// Invariant The result is a state that the server had: a checkpoint that passes all checks, and records without a gap.
// Order     It becomes the next generation (draft.hpp), and recovery moves the copied one to quarantine. That is done
//           even if the files seem to fit, because no check covers LMDB's list of free pages.
// Bounds    Neither the tree nor the log is held in memory.
#pragma once

#include "base/result.hpp"
#include "storage/generations.hpp"

namespace zabd::storage {

/// For a locked directory. Does nothing if the files have damage that copying does not explain: recovery reports that.
/// Errors are those of the disk. After any error or crash it may be repeated.
Result<void> rebuild_file_copy(const Generations& generations, const Report& report);

}  // namespace zabd::storage
