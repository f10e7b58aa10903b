// The thread that keeps the archive (storage/backup/archiver.hpp) up to date.
//
// Errors    Failures are logged and counted, and never stop the server. WAL archiving and base backups are retried
//           independently.
// Use       stop() and the destructor stop `access`. What is not archived by then stays in the log for the next start.
//           Only the destructor waits for a directory that hangs.
#pragma once

#include "server/data/data_access.hpp"
#include "server/maintenance/revocable_files.hpp"
#include "storage/backup/archiver.hpp"

#include <future>

namespace zabd::server {

[[nodiscard]] std::filesystem::path archive_position_file(const Config& config);

class ArchiveThread {
public:
    /// The references must outlive the object. Create it before the storage starts, so that no log is discarded.
    ArchiveThread(const Config& config, DataAccess& access);
    ~ArchiveThread();
    ArchiveThread(const ArchiveThread&) = delete;
    ArchiveThread& operator=(const ArchiveThread&) = delete;

    /// False: the thread hangs. It then changes no further file.
    bool stop();

    // Thread-safe.
    /// Makes one attempt at once. `done` runs on the archive's thread, or is dropped if that ends first.
    void archive_now(DataAccess::Archived done);
    /// The zxid of the last archived file. nullopt: there is no base backup yet.
    [[nodiscard]] std::optional<Zxid> zxid() const;
    [[nodiscard]] ArchiveStats stats() const;

private:
    /// When to archive the WAL next, or to write the next piece of a base backup.
    struct Task {
        Instant due{};
        Millis retry{0};  // 0: the last attempt succeeded
    };

    void run() noexcept;
    void request_stop();
    [[nodiscard]] backup::ArchiverOptions options();
    void write_log(backup::Archiver& archiver);
    void write_base(backup::Archiver& archiver);
    void conclude(Task& task, const Result<void>& outcome, Millis pause, const backup::Archiver& archiver);
    void answer(const Result<Zxid>& outcome);
    /// False: the thread is to end.
    bool await_work(Instant due);

    const Config& config_;
    DataAccess& access_;
    std::unique_ptr<backup::Source> source_;
    RevocableFiles files_{storage::real_file_system()};

    Task log_;
    Task base_;
    std::vector<DataAccess::Archived> waiting_;  // for the attempt that is under way
    std::optional<Instant> failure_logged_;      // nullopt: all is well

    mutable std::mutex mutex_;  // guards all members below
    std::condition_variable wake_;
    std::vector<DataAccess::Archived> requests_;
    bool ending_ = false;
    Instant complete_at_;  // the archive has all that was applied by then
    std::optional<Zxid> zxid_;
    ArchiveStats stats_;

    std::future<void> thread_;
};

}  // namespace zabd::server
