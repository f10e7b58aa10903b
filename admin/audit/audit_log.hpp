// The audit log: who changed what, one JSON object per line, in audit.log. Older records are in audit.1.log,
// audit.2.log and so on.
//
// Format    A record is {"time", "session", "user", "address", "operation", "path", "result", "error", "zxid"}.
//           Operations and results have ZooKeeper's names: docs/monitoring.md.
// Threads   write() may be called from any thread and does not block: another thread formats and writes the lines.
//           search() reads files, so call it from a thread that may wait for a disk.
// Bounds    The queue holds kWaitingBytesMax bytes, and applies backpressure long before it is full. Further records
//           are dropped and counted; the count appears in the audit log ("operation":"recordsDropped", "dropped":n) and
//           in the server's log. AuditConfig sets the size and number of the files.
// Order     Records are in the order of write(). A record reaches the file shortly after the client got its reply, not
//           before, so a crash can lose the last records.
// Errors    If the file cannot be written, records are dropped and counted in the same way. Each further record tries
//           again. open() fails if the file cannot be opened, unless its disk is full or hangs.
#pragma once

#include "admin/audit/audit_records.hpp"
#include "config/config.hpp"
#include "core/core.hpp"

#include <nlohmann/json_fwd.hpp>

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::admin {

/// Conditions of a search; a record must meet all that are set.
struct AuditQuery {
    std::string user{};     // an identity, "digest:ben", or only its name: "ben"
    std::string session{};  // "0x1a2b"
    std::string path{};     // this node and everything below it
    std::string operation{};
    std::string result{};
    std::int64_t since_ms = 0;  // wall clock, ms since 1970
    std::int64_t limit = 100;
    std::string cursor{};              // AuditResults::next of the previous page; empty: start with the newest record
    std::int64_t bytes_max = 4 << 20;  // how much of the files to read per page

    static void fields(auto& self, auto&& visit) {
        visit(self.user, self.session, self.path, self.operation, self.result, self.since_ms, self.limit, self.cursor,
              self.bytes_max);
    }
};
struct AuditRecord {
    std::string line;        // a JSON object
    std::string time{};      // audit_time()
    std::string position{};  // the cursor of a page that begins with it

    static void fields(auto& self, auto&& visit) { visit(self.line, self.time, self.position); }
};
struct AuditResults {
    std::vector<AuditRecord> records{};  // newest first
    std::string next{};                  // cursor of the next page; empty: there is none
    std::string reached{};               // audit_time() of the oldest record that was looked at
    bool cursor_bad = false;             // the given cursor is invalid

    static void fields(auto& self, auto&& visit) { visit(self.records, self.next, self.reached); }
};
/// A member of a record; empty if it is not a text.
[[nodiscard]] std::string audit_field(const nlohmann::json& record, const char* name);

using AuditScreen = std::function<bool(const nlohmann::json& record)>;

class AuditLog {
public:
    static constexpr std::size_t kWaitingBytesMax = 32 << 20;

    /// Opens the file if auditing is enabled; otherwise write() does nothing. ErrorKind::kIo: the file cannot be
    /// opened.
    static Result<std::unique_ptr<AuditLog>> open(const config::Config& config);
    /// Writes all queued records.
    ~AuditLog();
    AuditLog(const AuditLog&) = delete;
    AuditLog& operator=(const AuditLog&) = delete;

    [[nodiscard]] bool enabled() const { return writer_ != nullptr; }
    void write(std::span<const core::Audited> records);
    /// For external log rotation: reopens the file once the queued records are written. Does not block.
    void reopen();

    /// Rises as the queue fills, so that writes slow down before records are dropped.
    [[nodiscard]] int pressure_percent() const;
    /// Since the server started.
    [[nodiscard]] std::uint64_t written_count() const;
    [[nodiscard]] std::uint64_t dropped_count() const;

    /// Searches the current file and the older ones. Lines that are not audit records are skipped.
    /// So are the records that `is_shown` rejects, unless it is empty.
    [[nodiscard]] AuditResults search(const AuditQuery& query, const AuditScreen& is_shown = {}) const;

private:
    class Writer;
    explicit AuditLog(config::AuditConfig config);

    config::AuditConfig config_;
    std::unique_ptr<Writer> writer_;
};

}  // namespace zabd::admin
