// Finds the zxid that a history had at some time.
//
// The transactions' timestamps decide (time_crossings.hpp). The timestamps in file names select the logs to read. They
// come from the members' clocks, so they also reveal a leader whose clock was wrong for long.
//
// Errors    ErrorKind::kBadConfig if the time is not covered, or is ambiguous: the message then lists the candidate
//           zxids. Also those of Source.
#pragma once

#include "storage/backup/history_chain.hpp"
#include "storage/backup/source.hpp"

namespace zabd::backup {

/// Searches the archive's chain, and the server's log in its gaps and after its end. One of them may be nullptr.
Result<Zxid> zxid_at(std::int64_t time_ms, const HistoryChain* chain, Source* server);

/// Visits the transactions of the server's log after `after`, up to `end`, until `visit` returns false.
Result<void> read_server_log(Source& server, Zxid after, Zxid end,
                             const std::function<Result<bool>(const Transaction&)>& visit);
/// The error for a server log that does not go back far enough.
[[nodiscard]] std::unexpected<Error> log_begins_later(Zxid log_begin);

}  // namespace zabd::backup
