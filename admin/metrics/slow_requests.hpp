// The last slow requests, as the server's log shows them. They survive restarts in the files zabd/slow-requests and
// zabd/slow-requests.1 of the data directory.
//
// Format    One JSON object per line. Torn lines are skipped.
// Threads   on_event() and until() are thread-safe and do not wait for the disk.
// Bounds    The last kKeptMax requests are kept. Each of the files has at most 512 KiB.
// Errors    If the files cannot be written, the requests are only in memory, and the log has a warning.
#pragma once

#include "admin/disk_jobs.hpp"
#include "core/core.hpp"

#include <cstddef>
#include <deque>
#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace zabd::admin {

struct SlowRequest {
    WallTime at{};  // when it was answered
    std::string session;
    std::string zxid;
    std::string detail;  // "op=setData took_ms=1200 queue_ms=3 ... path=/a"; printable text

    static void fields(auto& self, auto&& visit) { visit(self.at, self.session, self.zxid, self.detail); }
};

class SlowRequests {
public:
    static constexpr std::size_t kKeptMax = 1000;

    /// `jobs` must be destroyed first.
    SlowRequests(std::filesystem::path path, DiskJobs& jobs);
    ~SlowRequests();

    /// Reads what earlier runs have written, on the calling thread. Call it once.
    void open();
    /// Keeps slow requests; ignores other events.
    void on_event(const core::Event& event, WallTime time);
    /// The requests answered at or before `time`, newest first.
    [[nodiscard]] std::vector<SlowRequest> until(WallTime time, std::size_t limit) const;

private:
    class File;

    DiskJobs& jobs_;
    std::unique_ptr<File> file_;  // used by the jobs
    mutable std::mutex mutex_;
    std::deque<SlowRequest> kept_;  // oldest first
};

}  // namespace zabd::admin
