// Tells from one base backup's header which earlier files are of its history, so that their headers need not be read.
// Each would cost a request, and may be in cold storage.
//
// Rules     A base vouches for a file if its timelines lead through the file's zxid, and the file is not newer by the
//           clock. Another history or branch that uses the same zxids wrote them at other times. So if a member's times
//           run against its zxids, the base vouches for none of that member's files in those epochs.
// Effects   none.
#pragma once

#include "storage/backup/format.hpp"
#include "storage/backup/listing.hpp"

#include <vector>

namespace zabd::backup {

/// In order. A header without timelines vouches for nothing.
[[nodiscard]] std::vector<Name> vouched_for_by(const Header& base, const Listing& listing);

}  // namespace zabd::backup
