// The thread that keeps the archive (backup/archiver.hpp) up to date.
//
// Errors    are logged and counted, and never stop the server.
// End       The destructor stops `access`. What is not archived by then stays in the log for the next start.
#pragma once

#include "backup/archiver.hpp"
#include "server/data_access.hpp"

#include <thread>

namespace zabd::server {

class ArchiveThread {
public:
    /// The references must outlive the object. Create it before the storage starts, so that no log is discarded.
    ArchiveThread(const Config& config, DataAccess& access);
    ~ArchiveThread();
    ArchiveThread(const ArchiveThread&) = delete;
    ArchiveThread& operator=(const ArchiveThread&) = delete;

    /// From any thread.
    [[nodiscard]] ArchiveFigures figures() const;

private:
    void run();
    [[nodiscard]] backup::ArchiverOptions options();
    void report(const Result<void>& outcome);

    const Config& config_;
    DataAccess& access_;
    std::unique_ptr<backup::Source> source_;
    std::optional<std::chrono::steady_clock::time_point> failure_logged_;  // nullopt: the last attempt succeeded
    std::atomic<WallTime> complete_at_;  // the archive has all that was applied by then
    std::atomic<std::int64_t> base_time_ms_ = 0;
    std::atomic<std::uint64_t> failures_ = 0;
    std::atomic<std::uint64_t> gaps_ = 0;
    std::thread thread_;
};

}  // namespace zabd::server
