// Continuous archiving for point-in-time recovery: writes base backups ("bases") and archived WAL files ("logs"),
// delivers them to the archive command, and applies retention. It has no thread of its own, so the simulator can run
// it.
//
// - The position, which is the end of the last delivered log, is kept in the data directory. After a crash the next log
//   begins there, so two logs may overlap, but none is missing.
// - A base is written in pieces, so that logs can be archived in between. The monotonic clock schedules it.
// - One file is delivered at a time. Its name is noted first, so that it is offered again after a crash or a stop.
// - If the server's log no longer has what follows the position, or the position is on another branch, the archive
//   continues with a base.
//
// Errors    Failures are returned, and the next call retries. On a full disk, retention runs at once to free space.
#pragma once

#include "storage/backup/file_stream.hpp"
#include "storage/backup/new_file.hpp"
#include "storage/backup/retention.hpp"

#include <functional>

namespace zabd::backup {

struct ArchiverOptions {
    std::filesystem::path directory;
    std::filesystem::path position_file;
    std::string destination{};  // a change invalidates the saved position
    RetentionOptions bases{};
    Millis idle_interval{60'000};  // of the empty logs that show that an idle server still archives
    bool keeps_files = true;       // false: the directory holds files only until they are delivered
    std::function<Result<void>(const Name&)> deliver{};
    std::function<void(const std::string& why)> on_gap{};
};

class Archiver {
public:
    /// `files` and `source` must outlive the object.
    Archiver(storage::FileSystem& files, Source& source, ArchiverOptions options, Instant now);

    /// On success, and if there is a position, the archive has everything that the server had applied at the call. A
    /// server without a leader archives that too, but gets ErrorKind::kInUse.
    Result<void> archive_log(Instant now);
    /// Updated by archive_log(). Stays true until the base is delivered.
    [[nodiscard]] bool base_is_due() const { return base_due_; }
    /// Begins that base, writes its next piece, or finishes it.
    enum class Pace : std::uint8_t { kThrottled, kUnthrottled };
    Result<void> continue_base(Instant now, Pace pace);

    struct Position {
        Name file{};  // the last archived file
        std::int64_t digest = 0;
        std::int64_t base_time_ms = 0;
        std::int64_t destination = 0;  // checksum of ArchiverOptions::destination
        HistoryId history{};           // 0.2.0 does not write it
        Timelines timelines{};         // since 0.4.0

        [[nodiscard]] Point point() const { return {file.zxid, digest, file.time_ms}; }
        static void fields(auto& self, auto&& visit) {
            visit(self.file.time_ms, self.file.zxid, self.file.server, self.file.kind, self.digest, self.base_time_ms,
                  self.destination, self.history, self.timelines);
        }
    };
    /// nullopt: the file is missing or malformed.
    static std::optional<Position> read_position(storage::FileSystem& files, const std::filesystem::path& file);
    /// nullopt: the next file is a base.
    [[nodiscard]] const std::optional<Position>& position() const { return position_; }

private:
    struct Writing {
        Writing(storage::FileSystem& files, const std::filesystem::path& directory, FileStream source);
        FileStream stream;
        NewFile file;
    };

    void find_undelivered();
    void remove_unfinished(const SourceState& present);
    Result<void> write_due_log(Instant now);
    Result<void> write_base_piece(Instant now, Pace pace);
    Result<void> finish_step(Result<void> outcome, Instant now);
    [[nodiscard]] bool continues_position(const SourceState& present) const;
    [[nodiscard]] bool includes_position(const SourceState& present) const;
    Result<void> check_position(const SourceState& present);
    Result<void> write_log(Header header, Instant now);
    /// False: the file is complete, and waits for its delivery.
    Result<bool> write_piece(Writing& writing);
    Result<void> deliver(Instant now);
    void begin_timeline(const std::string& why);
    [[nodiscard]] std::filesystem::path delivery_note() const { return options_.position_file.string() + "-next"; }

    storage::FileSystem& files_;
    Source& source_;
    ArchiverOptions options_;
    Retention retention_;
    std::optional<Position> position_;
    Zxid zxid_saved_;  // of the position on the disk, from which a restart continues
    std::optional<Header> undelivered_;
    std::optional<SourceState> own_;  // the server's state when it last served clients
    std::optional<Writing> base_;
    std::optional<Instant> base_at_;  // when the last base was delivered
    Instant log_at_;
    bool base_due_ = false;
    bool retention_due_ = true;
};

}  // namespace zabd::backup
