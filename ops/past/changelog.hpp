// The last changes at or below a path, from an archive, a running server's log, or both.
//
// It reads only transactions. So unlike past.hpp it needs no base, and works for a subtree of any size and for a log
// whose beginning is gone. The price: the end of a session with very many ephemerals does not list them, and those that
// were created before the first transaction that is read are then missed.
//
// Bounds    Without `since`, it reads about kChangelogTransactionsMax transactions of an archive, the latest ones.
// Errors    ErrorKind::kBadConfig for an invalid path; those of Source. What an archive lacks is a gap, and no error.
#pragma once

#include "ops/past/past.hpp"

#include <nlohmann/json_fwd.hpp>

#include <utility>

namespace zabd::ops::past {

inline constexpr std::int64_t kChangelogTransactionsMax = 5'000'000;
inline constexpr std::size_t kChangelogValueBytesMax = 4096;

struct ChangelogQuery {
    std::string path;
    backup::RecoveryTarget since{};  // after this zxid, or from this time on
    backup::RecoveryTarget until{};  // inclusive
    std::size_t limit = 100;         // at most kPastChangesMax
    bool with_values = false;
    std::size_t bytes_max = 64 << 20;  // of memory, roughly
    std::int64_t transactions_max = kChangelogTransactionsMax;
    Zxid earliest{};  // the caller may see only the changes after it, whatever `since` says
};

struct Changelog {
    /// Why it goes no further back.
    enum class Limit : std::uint8_t { kNone, kSince, kLog, kArchive, kBudget };

    std::vector<PastChange> changes;  // oldest first; a recursive delete is one
    std::int64_t changes_total = 0;
    Zxid zxid_begin;                       // the transactions after it were read
    std::optional<std::int64_t> begin_ms;  // of the first of them
    Zxid zxid_end;
    Limit limited_by = Limit::kNone;
    std::vector<std::pair<Zxid, Zxid>> gaps;  // after the first zxid, up to the second
};

/// `archive` or `server` may be nullptr.
Result<Changelog> read_changelog(const ChangelogQuery& query, const backup::HistoryChain* archive,
                                 backup::Source* server);

/// As GET /api/v1/changelog answers, and `zabctl history --json` prints.
[[nodiscard]] nlohmann::json changelog_json(const Changelog& log);

}  // namespace zabd::ops::past
