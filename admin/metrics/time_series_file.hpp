// Persists the TimeSeries across restarts, in the file zabd/figures of the data directory.
//
// Format    A 64-byte header that begins with kMagic, then a 64-byte point with a checksum for each slot. The file is
//           sparse, and at most 3 MB.
// Errors    never stop the server: it logs a warning and keeps the history in memory only. A file in an unknown format
//           is renamed to figures.unreadable. On a full disk, the file is created once there is free space.
//
// There is no fsync. After a power failure, points that did not reach the disk are missing, and torn points are
// ignored.
#pragma once

#include "admin/disk_jobs.hpp"
#include "admin/metrics/time_series.hpp"
#include "base/result.hpp"

#include <filesystem>
#include <memory>
#include <string_view>

namespace zabd::storage {
class File;
}

namespace zabd::admin {

class TimeSeriesFile {
public:
    static constexpr std::string_view kMagic = "zabd figures 1\n";

    /// `jobs` must be destroyed first.
    TimeSeriesFile(std::filesystem::path path, DiskJobs& jobs);
    ~TimeSeriesFile();

    /// Reads what earlier runs have written, on the calling thread. Call it once, before write().
    void open(TimeSeries& history);
    void write(const TimeSeries::Entry& entry);

private:
    void write_now(const TimeSeries::Entry& entry);
    Result<void> write_point(const TimeSeries::Entry& entry);

    const std::filesystem::path path_;
    DiskJobs& jobs_;
    bool usable_ = false;
    std::unique_ptr<storage::File> file_;  // used by the jobs, as is the next member. nullptr: not created yet
    unsigned writes_until_recovered_ = 0;  // successful writes before a failure is logged again
};

}  // namespace zabd::admin
