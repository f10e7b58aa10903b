// What a backup reads of a running server: a real one (server/data_access.hpp), or the simulator's.
//
// Threads   one at a time, and never the server's io thread: the calls wait for it.
// Errors    ErrorKind::kInUse while the server does not serve clients or stops; a later attempt may succeed.
#pragma once

#include "backup/format.hpp"
#include "base/log_record.hpp"
#include "base/result.hpp"
#include "storage/checkpoint/checkpoint.hpp"

#include <memory>
#include <vector>

namespace zabd::backup {

struct Present {
    Point point{};     // applied, so all up to it is committed
    Zxid log_begin{};  // later transactions can be read
    std::int32_t server = 0;
    std::string members{};
};

class Source {
public:
    virtual ~Source() = default;

    virtual Result<Present> present() = 0;
    virtual Result<std::unique_ptr<storage::SnapshotSource>> checkpoint() = 0;
    /// At least one of the next transactions. Those after present() may never commit. ErrorKind::kDamaged: the log does
    /// not have them.
    virtual Result<std::vector<LogRecord>> read_log(Zxid after) = 0;
    /// Asks the server to keep later transactions while this object lives. Until the first call it keeps all.
    virtual void keep_log_after(Zxid zxid) = 0;
    /// Waits for as long as so many bytes may take.
    virtual Result<void> pace(std::size_t bytes) = 0;
};

}  // namespace zabd::backup
