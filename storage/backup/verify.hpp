// `zabd verify`: checks a backup or an archive, and reports the restorable ranges.
//
// - A full check reads every file once, and rebuilds the states.
// - The regular check trusts the listing. It reads only the files of its plan (reading_plan.hpp), and checks their
//   checksums and what they continue.
//
// These are reported as problems: a file that is corrupt or missing; a gap in an archive that no member's files close;
// members whose trees differ at the same zxid; an archive that is not fresh; a fork, unless a branch was chosen. The
// rest is still read. A file that is removed meanwhile is not a problem: the report then begins after it.
// Nor is a failed upload that a later log replaces, a gap between single backups, or a gap before a member's first
// file. The regular check also reports that the newest files of an earlier run are gone.
// A cold file is a problem only if the newest state needs it, and in the regular check so is a forbidden one.
//
// Effects   changes nothing in the store.
// Errors    those of Catalog::open() and HistoryChain::choose().
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/backup/format.hpp"
#include "storage/backup/progress.hpp"
#include "storage/backup/reading_plan.hpp"
#include "storage/backup/store/store.hpp"

#include <optional>
#include <string>
#include <vector>

namespace zabd::backup {

struct VerifyOptions {
    std::optional<HistoryId> history{};    // verify only its chain. nullopt: all files
    std::optional<Millis> fresher_than{};  // maximum age of the newest chain's last file
    WallTime now{};
    std::optional<RecordPlace> regular{};  // nullopt: a full check
    Progress* progress = nullptr;
};

/// The files of one member lead from `first` to `last`.
struct Span {
    struct Tree {
        std::size_t nodes = 0;
        std::size_t sessions = 0;
        std::uint64_t digest = 0;
    };

    Name first;
    Name last{};
    bool of_archive = false;  // else a backup
    bool was_read = true;     // else the listing stands in for some of its files
    std::size_t bases = 0;
    std::size_t logs = 0;
    std::optional<Tree> tree{};  // at `last`, if it was rebuilt
    std::string members{};
    std::string history{};  // HistoryFiles::text()
};

struct VerifyReport {
    std::vector<Span> spans;
    std::vector<std::string> notes;
    std::vector<std::string> problems;
    std::size_t files_read = 0;
    std::size_t files_read_earlier = 0;
    std::size_t files_unread = 0;
};

Result<VerifyReport> verify(Store& store, const VerifyOptions& options = {});
/// Says "all files are whole" only if this run has read them all.
[[nodiscard]] std::string text_of(const VerifyReport& report);

/// For a backup with Header::stale.
[[nodiscard]] std::string stale_text(const Header& header);

/// The lines of a configuration, indented and safe for a terminal.
[[nodiscard]] std::string members_text(const std::string& members);

}  // namespace zabd::backup
