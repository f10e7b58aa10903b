// The interface through which a backup reads a running server, either real (server/data/data_access.hpp) or simulated.
//
// Threads   one at a time, and never the server's core thread: the calls wait for it.
// Errors    ErrorKind::kInUse while the server does not serve clients or stops; a later attempt may succeed.
#pragma once

#include "base/log_record.hpp"
#include "base/result.hpp"
#include "storage/backup/format.hpp"
#include "storage/checkpoint/checkpoint.hpp"

#include <memory>
#include <vector>

namespace zabd::backup {

struct SourceState {
    Point point{};     // applied, so all up to it is committed
    Zxid log_begin{};  // later transactions can be read
    std::int32_t server = 0;
    std::string members{};
    Lineage lineage{};
    Timelines timelines{};
    bool serving = true;    // false: the ensemble may be ahead of this server
    bool confirmed = true;  // else the state is a snapshot of ZooKeeper with transactions that may never commit
    Zxid log_end{};         // after a crash, most of the log is not applied until there is a leader
    bool has_tenants = false;

    /// The log has all transactions after `after`, up to `end`.
    [[nodiscard]] bool has_log(Zxid after, Zxid end) const { return log_begin <= after && end <= point.zxid; }
    /// The header of a file that ends at this state.
    [[nodiscard]] Header header(Kind kind, const Point& from) const {
        return {kind, server, from, point, members, lineage, false, timelines, false, has_tenants};
    }
};

class Source {
public:
    virtual ~Source() = default;

    /// Unlike present(), this also works while the server does not serve clients.
    virtual Result<SourceState> applied() = 0;
    Result<SourceState> present() {
        auto present = applied();
        if (present && !present->serving) return not_serving();
        return present;
    }
    static std::unexpected<Error> not_serving() {
        return failure(ErrorKind::kInUse,
                       "this server is not in a quorum, so its data may be stale: see zabctl status");
    }
    /// Ask present() first: a server that does not serve may be replacing its data.
    virtual Result<std::unique_ptr<storage::SnapshotSource>> checkpoint() = 0;
    /// At least one of the next transactions. Those after present() may never commit. ErrorKind::kCorrupt: the log does
    /// not have them.
    virtual Result<std::vector<LogRecord>> read_log(Zxid after) = 0;
    /// Asks the server to keep later transactions while this object lives. Until the first call it keeps all.
    virtual void keep_log_after(Zxid zxid) = 0;
    /// Throttles the caller: sleeps for the time that the rate limit allots to `bytes`.
    virtual Result<void> pace(std::size_t bytes) = 0;
};

}  // namespace zabd::backup
