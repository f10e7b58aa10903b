// `zabd verify`: reads every file of a backup or an archive, rebuilds the states, and reports the restorable ranges.
//
// These are reported as problems: a file that is corrupt or missing; a gap in an archive that no member's files close;
// members whose trees differ at the same zxid; an archive that is not fresh; a fork, unless a branch was chosen. The
// rest is still read. A file that is removed meanwhile is not a problem: the report then begins after it.
// Nor is a gap between single backups, or before a member's first file.
//
// Effects   changes nothing.
// Errors    those of Catalog::open() and HistoryChain::choose().
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/backup/format.hpp"
#include "storage/backup/store/store.hpp"

#include <string>
#include <vector>

namespace zabd::backup {

struct VerifyOptions {
    std::optional<HistoryId> history{};    // verify only its chain. nullopt: all files
    std::optional<Millis> fresher_than{};  // maximum age of the newest chain's last file
    WallTime now{};
};

/// Every state from `first` to `last` can be restored from the files of one member.
struct Span {
    Name first;
    Name last{};
    bool of_archive = false;  // else a backup
    std::size_t bases = 0;
    std::size_t logs = 0;
    std::size_t nodes = 0;  // this and the following: at `last`
    std::size_t sessions = 0;
    std::uint64_t digest = 0;
    std::string members{};
    std::string history{};  // HistoryFiles::text()
};

struct VerifyReport {
    std::vector<Span> spans;
    std::vector<std::string> notes;
    std::vector<std::string> problems;
};

Result<VerifyReport> verify(Store& store, const VerifyOptions& options = {});
[[nodiscard]] std::string text_of(const VerifyReport& report);

/// For a backup with Header::stale.
[[nodiscard]] std::string stale_text(const Header& header);

/// The lines of a configuration, indented and safe for a terminal.
[[nodiscard]] std::string members_text(const std::string& members);

}  // namespace zabd::backup
