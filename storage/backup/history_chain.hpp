// A history in an archive, together with its ancestors up to the points at which it branched from them. Within a chain
// each zxid identifies one state, so all lookups use zxids and never a clock.
//
// Several members may archive into one directory. If one's log is missing or corrupt, another's is used.
//
// Errors    ErrorKind::kBadConfig if the operator must choose, or no file has the state; ErrorKind::kCorrupt if a file
//           is missing; those of FileReader. The catalog must outlive the chain.
#pragma once

#include "storage/backup/catalog.hpp"
#include "storage/backup/recovery_target.hpp"

#include <functional>
#include <optional>

namespace zabd::backup {

/// Names the branches of a history that has forked.
[[nodiscard]] std::string fork_text(const Catalog& catalog, HistoryId id);

/// The history that was archived last, or last before the target's time. nullopt unless all earlier ones had ended
/// before it began, and it was restored from one of them. An ensemble is never succeeded by a standalone server, which
/// is more likely a drill.
[[nodiscard]] std::optional<HistoryId> newest_history(const Catalog& catalog, const RecoveryTarget& target);

class HistoryChain {
public:
    HistoryChain(const Catalog& catalog, const HistoryFiles& history);
    /// Returns the chain of `wanted`, or else the only candidate. Because a restore may have been a test, its parent
    /// history stays a candidate for a day, and for ever if it has later writes. A branch of a fork must be named.
    static Result<HistoryChain> choose(const Catalog& catalog, std::optional<HistoryId> wanted,
                                       const RecoveryTarget& target);

    [[nodiscard]] const Catalog& catalog() const { return *catalog_; }
    /// The newest first.
    [[nodiscard]] const std::vector<const HistoryFiles*>& histories() const { return histories_; }
    /// nullptr: the zxid is beyond the end of the chain, or was abandoned at a branch point.
    [[nodiscard]] const HistoryFiles* history_of(Zxid zxid) const;
    /// The files that end within the chain, in order. Never empty.
    [[nodiscard]] const std::vector<Name>& names() const { return names_; }
    /// The latest time at which a member wrote a file at this zxid; 0: none did.
    [[nodiscard]] std::int64_t last_time_at(Zxid zxid) const;

    /// A consumer of transactions, in zxid order.
    struct Reader {
        std::function<Zxid()> zxid;  // of the last transaction that it has read
        std::function<bool()> done;
        std::function<Result<void>(const Name& log, Zxid up_to)> read;
        Zxid goal = kZxidUnknown;  // where it will probably be done
    };
    /// Gives the reader logs until it is done, or there is a gap, a branch or the end.
    Result<void> follow(const Reader& reader) const;

    /// Why no logs lead from `from` to `target`.
    [[nodiscard]] Error gap_error(Zxid from, Zxid target) const;
    /// `error` is that of `file`. If the file is cold, adds which files lead from there to `target`.
    [[nodiscard]] Error with_remedy(Error error, const Name& file, Zxid target) const;
    /// Names a base that is missing. Or names the states nearest to the target, and a member that may still close the
    /// gap between them.
    [[nodiscard]] Error not_covered(const RecoveryTarget& target) const;

private:
    void expect(Zxid after, Zxid goal) const;
    [[nodiscard]] Zxid branch_from(Zxid zxid) const;
    [[nodiscard]] std::vector<Name> logs_after(Zxid zxid, std::int32_t server_first) const;

    const Catalog* catalog_;
    std::vector<const HistoryFiles*> histories_;
    std::vector<Name> names_;
    std::map<std::int32_t, std::vector<Name>> logs_;  // of each member, in order; also those that go beyond a branch
};

}  // namespace zabd::backup
