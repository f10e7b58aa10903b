// Reads a log that another process is writing. It changes nothing, and takes no lock.
//
// The records continue each other, but the writer may truncate them later. LogSegments::open() notices that from
// prefix(): the chain of a position is a hash over all records before it.
//
// Errors    A read may overlap a write, and old segments vanish. So the only error is a gap in the records.
#pragma once

#include "base/result.hpp"
#include "storage/log/format.hpp"
#include "storage/log/log.hpp"
#include "storage/log/old_segments.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace zabd::storage {

/// The part of a log that has been read.
struct LogPrefix {
    std::optional<LogPosition> end;  // nullopt: the zxid at which to begin has not been found yet
    ClosedSegments closed;           // those that are intact
};

class LogTailer {
public:
    /// Begins after the zxid `after`. `options.files` is not nullptr.
    LogTailer(LogOptions options, Zxid after) : options_(std::move(options)), after_(after) {}

    /// Passes the new records of one segment to `visit`. True: another segment follows it.
    Result<bool> read_segment(const std::function<void(LogRecord)>& visit);
    [[nodiscard]] const LogPrefix& prefix() const { return prefix_; }

private:
    /// Up to `bytes_max`. Empty if the segment cannot be read. Valid until the next call.
    std::string_view content_of(std::uint64_t number, std::uint64_t bytes_max);

    LogOptions options_;
    Zxid after_;
    std::uint64_t number_ = 0;  // earlier segments have been read
    ClosedSegments old_;        // are skipped
    LogPrefix prefix_;
    std::string buffer_;
};

}  // namespace zabd::storage
