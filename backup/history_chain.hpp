// One line of histories in an archive: a history, and its ancestors up to where it branched from them. Within a line a
// zxid means one state, so everything here goes by zxids and by no clock.
//
// Members   Several may write into one directory. Where one's log is missing or corrupt, another's will do.
// Errors    ErrorKind::kBadConfig if the operator must choose, or no file has the state; ErrorKind::kCorrupt if a file
//           is missing; those of FileReader. The catalog must outlive the line.
#pragma once

#include "backup/catalog.hpp"
#include "backup/recovery_target.hpp"

#include <functional>
#include <optional>

namespace zabd::backup {

/// Names the branches of a history that has forked.
[[nodiscard]] std::string fork_text(const Catalog& catalog, HistoryId id);

class HistoryChain {
public:
    HistoryChain(const Catalog& catalog, const HistoryFiles& history);
    /// The line of `wanted`, or else the only one that can be meant. A history that was restored from counts for a
    /// day, and for ever if it has anything later: the restore may have been a drill. A branch must be named.
    static Result<HistoryChain> choose(const Catalog& catalog, std::optional<HistoryId> wanted,
                                       const RecoveryTarget& target);

    [[nodiscard]] const Catalog& catalog() const { return *catalog_; }
    /// The newest first.
    [[nodiscard]] const std::vector<const HistoryFiles*>& histories() const { return histories_; }
    /// nullptr: the zxid is beyond the line's end, or was given up at a branch.
    [[nodiscard]] const HistoryFiles* history_of(Zxid zxid) const;
    /// The files that end within the line, in order. At least one.
    [[nodiscard]] const std::vector<Name>& names() const { return names_; }
    /// The latest time at which a member wrote a file at this zxid; 0: none did.
    [[nodiscard]] std::int64_t last_time_at(Zxid zxid) const;

    /// Somebody who reads transactions in order.
    struct Reader {
        std::function<Zxid()> zxid;  // of the last one
        std::function<bool()> done;
        std::function<Result<void>(const Name& log, Zxid up_to)> read;
    };
    /// Gives the reader logs until it is done, or there is a gap, a branch or the end.
    Result<void> follow(const Reader& reader) const;

    /// Why no logs lead from `reached` to `target`.
    [[nodiscard]] Error why_not_reached(Zxid reached, Zxid target) const;
    /// Names the states nearest to the target.
    [[nodiscard]] Error not_covered(const RecoveryTarget& target) const;

private:
    [[nodiscard]] Zxid branch_from(Zxid zxid) const;
    [[nodiscard]] std::vector<Name> logs_after(Zxid zxid, std::int32_t server_first) const;

    const Catalog* catalog_;
    std::vector<const HistoryFiles*> histories_;
    std::vector<Name> names_;
    std::map<std::int32_t, std::vector<Name>> logs_;  // of each member, in order; also those that go beyond a branch
};

}  // namespace zabd::backup
