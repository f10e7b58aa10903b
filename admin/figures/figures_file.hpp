// Keeps PastFigures over restarts, in the file zabd/figures of the data directory.
//
// Form      64 bytes that begin with kBegin, then a point of 64 bytes for each place. Each point has a checksum. The
//           file has holes where there are no figures yet, and 3 MB at most.
// Crashes   Nothing is synced. After a power cut, points that did not reach the disk are missing, and torn ones are
//           ignored.
// Errors    never stop the server: it then keeps the figures in memory only, and logs a warning. A file of another form
//           is renamed to figures.unreadable. A file that found no space is created as soon as there is some.
#pragma once

#include "admin/disk_jobs.hpp"
#include "admin/figures/past_figures.hpp"
#include "base/result.hpp"

#include <filesystem>
#include <memory>
#include <string_view>

namespace zabd::storage {
class File;
}

namespace zabd::admin {

class FiguresFile {
public:
    static constexpr std::string_view kBegin = "zabd figures 1\n";

    /// `jobs` must be destroyed first.
    FiguresFile(std::filesystem::path path, DiskJobs& jobs);
    ~FiguresFile();

    /// Reads what earlier runs have written, on the calling thread. Call it once, before write().
    void open(PastFigures& figures);
    void write(const PastFigures::Placed& placed);

private:
    void write_now(const PastFigures::Placed& placed);
    Result<void> write_point(const PastFigures::Placed& placed);

    const std::filesystem::path path_;
    DiskJobs& jobs_;
    bool usable_ = false;
    std::unique_ptr<storage::File> file_;  // used by the jobs, as is the next member. nullptr: not created yet
    unsigned writes_to_mend_ = 0;          // that must succeed before a failure is worth another warning
};

}  // namespace zabd::admin
