// Keeps MetricsHistory over restarts, in the file zabd/figures of the data directory.
//
// Form      64 bytes that begin with kMagic, then a point of 64 bytes for each place. Each point has a checksum. The
//           file has holes where there are no figures yet, and 3 MB at most.
// Crashes   Nothing is synced. After a power cut, points that did not reach the disk are missing, and torn ones are
//           ignored.
// Errors    never stop the server: it then keeps the figures in memory only, and logs a warning. A file of another form
//           is renamed to figures.unreadable. A file that found no space is created as soon as there is some.
#pragma once

#include "admin/disk_jobs.hpp"
#include "admin/metrics/metrics_history.hpp"
#include "base/result.hpp"

#include <filesystem>
#include <memory>
#include <string_view>

namespace zabd::storage {
class File;
}

namespace zabd::admin {

class HistoryFile {
public:
    static constexpr std::string_view kMagic = "zabd figures 1\n";

    /// `jobs` must be destroyed first.
    HistoryFile(std::filesystem::path path, DiskJobs& jobs);
    ~HistoryFile();

    /// Reads what earlier runs have written, on the calling thread. Call it once, before write().
    void open(MetricsHistory& history);
    void write(const MetricsHistory::Entry& entry);

private:
    void write_now(const MetricsHistory::Entry& entry);
    Result<void> write_point(const MetricsHistory::Entry& entry);

    const std::filesystem::path path_;
    DiskJobs& jobs_;
    bool usable_ = false;
    std::unique_ptr<storage::File> file_;  // used by the jobs, as is the next member. nullptr: not created yet
    unsigned writes_until_recovered_ = 0;  // that must succeed before a failure is worth another warning
};

}  // namespace zabd::admin
