// Recognises a data directory that is a file copy, by the birth times of its files. No copy can keep those, whereas
// chown, chmod, mv within a file system, and new inode numbers leave them alone.
//
// Rules     A server's start notes two birth times in the file `origin`: its own, and that of a symbolic link. The
//           directory is a copy if
//           - `origin` is born anew: it was copied to an empty place, or extracted over the old one;
//           - the link is born anew: cp overwrites files in place, but replaces links;
//           - the hard state or a segment was born after the origin, and last written before its birth: rsync replaces
//             only what has changed, and keeps the times;
//           - it has the RunningMark of another directory.
//           Without an origin, no server has run here since the data were imported, restored or recovered. So a copy of
//           them is as good as the original.
// Effects   on the real file system only. One without birth times or links shows fewer copies, and no false ones.
// Errors    those of the disk. On a full one, the origin is written at a later start.
#pragma once

#include "base/result.hpp"
#include "storage/layout.hpp"

namespace zabd::storage {

/// Layout::running_mark() exists while this object does. The file holds its own time of birth, or its inode number
/// where there is none, so a copy does not match its content. Errors are ignored, because a start must work on a full
/// disk.
///
/// The name ends as those of segments do. A job that skips such files then skips the mark too, and its copy is not
/// mistaken for one whose segments have vanished before it read them.
class RunningMark {
public:
    explicit RunningMark(const Layout& layout);
    ~RunningMark();
    RunningMark(const RunningMark&) = delete;
    RunningMark& operator=(const RunningMark&) = delete;

    /// The directory was copied while its server ran, or after a crash.
    [[nodiscard]] static bool was_copied(const Layout& layout);

private:
    Layout layout_;
};

/// For a locked directory, before it is recovered. Saves Provenance::kCopy in the hard state of a copy, and then makes
/// these files the original.
Result<void> check_origin(const Layout& layout);
/// The data are written anew, and are no copy whatever happened to the files before.
Result<void> forget_origin(const Layout& layout);

}  // namespace zabd::storage
