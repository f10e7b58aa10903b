// Finds the zxid that a history had at some time.
//
// Clocks    The times of the transactions decide (time_crossings.hpp). The times in the names of the files say which logs to
//           read for that. They come from other clocks, so they also show a leader whose clock was wrong for long.
// Errors    ErrorKind::kBadConfig if the time is not covered, or the clocks leave a doubt: the text then names the
//           zxids to choose from. Those of Source.
#pragma once

#include "backup/history_chain.hpp"
#include "backup/source.hpp"

namespace zabd::backup {

/// Reads the archive's line, and after it the server's log. One of them may be nullptr.
Result<Zxid> zxid_at(std::int64_t time_ms, const HistoryChain* chain, Source* server);

/// Visits the transactions of the server's log after `after`, up to `end`, until `visit` returns false.
Result<void> read_server_log(Source& server, Zxid after, Zxid end,
                             const std::function<Result<bool>(const Transaction&)>& visit);
/// For a log that does not reach back far enough.
[[nodiscard]] std::unexpected<Error> log_begins_later(Zxid log_begin);

}  // namespace zabd::backup
