// The thread that keeps one destination of the archive (storage/backup/destination.hpp) up to date.
//
// Errors    Failures are logged and counted, and never stop the server. WAL archiving and base backups are retried
//           independently.
// Use       request_stop() and the destructor stop `access`. What is not archived by then stays in the log for the next
//           start. Only the destructor waits for a directory that hangs.
#pragma once

#include "server/data/data_access.hpp"
#include "storage/backup/destination.hpp"

#include <future>

namespace zabd::server {

struct ArchiveThreadOptions {
    std::string key;  // of zoo.cfg, which names the destination in messages
    Millis log_interval{};
    std::vector<std::filesystem::path> directories{};  // in the data directory; created whenever they are missing
    /// Runs on the new thread.
    std::function<std::unique_ptr<backup::Destination>(Instant now, backup::OnGap)> open;
    bool has_private_errors = false;  // a command may print anything, and the health record is public
};

class ArchiveThread {
public:
    /// `access` must outlive the object.
    ArchiveThread(DataAccess& access, ArchiveThreadOptions options);
    ~ArchiveThread();
    ArchiveThread(const ArchiveThread&) = delete;
    ArchiveThread& operator=(const ArchiveThread&) = delete;

    void request_stop();
    /// False: the thread hangs.
    [[nodiscard]] bool await_end(std::chrono::steady_clock::time_point deadline) const {
        return thread_.wait_until(deadline) == std::future_status::ready;
    }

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
    struct Logged {
        Instant at;
        std::string cause;
    };

    void run() noexcept;
    void note_gap(const std::string& why);
    void note_failure(const std::string& cause, Instant now);
    void write_log(backup::Destination& archiver);
    void write_base(backup::Destination& archiver);
    void conclude(Task& task, const Result<void>& outcome, Millis pause, const backup::Destination& archiver);
    void answer(const Result<Zxid>& outcome);
    /// False: the thread is to end.
    bool await_work(Instant due);

    DataAccess& access_;
    const ArchiveThreadOptions options_;

    Task log_;
    Task base_;
    std::vector<DataAccess::Archived> waiting_;  // for the attempt that is under way
    std::optional<Logged> logged_;               // the last line about a failure. nullopt: all is well

    mutable std::mutex mutex_;  // guards all members below
    std::condition_variable wake_;
    std::vector<DataAccess::Archived> requests_;
    bool ending_ = false;
    Instant complete_at_;  // the archive has all that was applied by then
    std::optional<Zxid> zxid_;
    std::optional<Instant> failing_since_;
    ArchiveStats stats_;

    std::future<void> thread_;
};

}  // namespace zabd::server
