// Finds out how an archive ends, for a server that starts (zab/evidence.hpp). Unlike a Catalog it reads only a few
// headers, because each may cost a request to a bucket: usually one.
//
// Rules     It reads the highest file that does not go beyond the server's data. Of the files that do, it reads the last
//           of each member in each epoch, for the few most recently written ones.
//           If that file is unreadable, one of the files before it stands in, but the zxid still counts.
// Errors    those of `read_header`. Corrupt files are skipped. So are cold or forbidden ones, unless they go beyond the
//           server's data and are not older than the rest: these may show that its data are not current.
#pragma once

#include "base/result.hpp"
#include "storage/backup/forks.hpp"
#include "zab/events.hpp"

#include <functional>
#include <span>

namespace zabd::backup {

struct StartingServer {
    HistoryId history{};  // none: only the highest zxid is of interest
    Zxid last{};          // it has at least this
    bool votes_alone = false;
    FileTimelines positions{};  // files of its history that it has archived itself

    /// The ends of the branches in `files`, which are of its history, and in `positions`.
    [[nodiscard]] std::vector<Branch> ends_with(FileTimelines files) const;
};

/// `names` are in ascending order. `is_withheld`: whether a file that has failed is cold or forbidden.
Result<zab::ArchiveRead> read_ends(std::span<const Name> names,
                                   const std::function<Result<Header>(const Name&)>& read_header,
                                   const StartingServer& server,
                                   const std::function<bool(const Name&)>& is_withheld = {});

}  // namespace zabd::backup
