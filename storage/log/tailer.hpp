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
#include "storage/log/scan.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace zabd::storage {

/// The part of a log that has been read.
struct LogPrefix {
    struct Segment {
        std::uint64_t bytes = 0;
        SegmentScan scan;
    };
    std::optional<LogPosition> end;           // nullopt: the zxid at which to begin has not been found yet
    std::map<std::uint64_t, Segment> closed;  // by number: intact segments that the writer had left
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
    LogPrefix prefix_;
    std::string buffer_;
};

}  // namespace zabd::storage
