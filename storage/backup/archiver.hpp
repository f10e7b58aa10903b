// Continuous archiving for point-in-time recovery: writes base backups ("bases") and archived WAL files ("logs"), puts
// them into a store, and applies retention.
//
// - The position, which is the end of the last stored log, is kept in the data directory. The server keeps its log from
//   there on. After a crash the next log begins there, so two logs may overlap, but none is missing.
// - Logs do not wait for a base: it is written in pieces, and its upload and the retention are jobs in the background.
//   One job runs at a time, and no base is written meanwhile. The monotonic clock schedules bases.
// - A file stays in the staging directory until it is stored, so that the same bytes are offered again after a crash or a
//   stop. No object is replaced: if a fragment or an unreadable object has the file's name, a new file takes its place.
// - If the server's log no longer has what follows the position, or the position is on another branch, the archive
//   continues with a base.
//
// Errors    A server without a leader archives its log too, but gets ErrorKind::kInUse. On a full disk, retention runs
//           at once to free space.
#pragma once

#include "storage/backup/destination.hpp"
#include "storage/backup/file_stream.hpp"
#include "storage/backup/new_file.hpp"
#include "storage/backup/retention.hpp"

#include <functional>
#include <future>
#include <map>

namespace zabd::backup {

struct ArchiverOptions {
    OpenStore open_store;
    std::filesystem::path position_file;
    std::string destination{};  // a change invalidates the saved position
    RetentionOptions bases{};
    Millis idle_interval{60'000};  // of the empty logs that show that an idle server still archives
    /// How jobs run. If deferred, a later call of continue_base() does the job.
    std::launch jobs = std::launch::deferred;
    /// Called before the position passes the file. After a failure it is called again.
    std::function<Result<void>(const Name&)> on_stored{};
    OnGap on_gap{};
    /// Retention is tried again after the next base.
    std::function<void(const Error&)> on_retention_failure{};
};

class Archiver final : public Destination {
public:
    /// `files` and `source` must outlive the object.
    Archiver(storage::FileSystem& files, Source& source, ArchiverOptions options, Instant now);

    Result<void> archive_log(Instant now) override;
    [[nodiscard]] const std::optional<Position>& position() const override { return position_; }
    [[nodiscard]] bool base_is_due() const override { return base_due_ || staged_base_ || job_.valid(); }
    Result<void> continue_base(Instant now, Pace pace) override;

private:
    struct Writing {
        Writing(storage::FileSystem& files, const StoreTraits& store, FileStream source);
        /// Returns the header once the file is complete.
        Result<std::optional<Header>> write_piece();

        FileStream stream;
        NewFile file;
    };

    /// Of one kind of file, since one was stored.
    struct Collisions {
        int attempts = 0;  // with the staged file
        int abandoned = 0;
        Instant abandoned_at{};
    };

    void find_staged();
    void resume_after_crash(const SourceState& present);
    [[nodiscard]] Result<void> check_unshared(const Lineage& drill) const;
    Result<void> write_due_log(Instant now);
    Result<void> write_base_piece(Instant now, Pace pace);
    Result<void> collect_job(Instant now);
    Result<void> finish_step(Result<void> outcome, Instant now);
    [[nodiscard]] bool continues_position(const SourceState& present) const;
    [[nodiscard]] bool includes_position(const SourceState& present) const;
    Result<void> check_position(const SourceState& present, Instant now);
    [[nodiscard]] Result<bool> is_stored(const Name& name) const;
    Result<void> write_log(Header header, Instant now);
    Result<void> store_log(Instant now);
    [[nodiscard]] Result<void> put(const Name& name) const;
    Result<void> after_put(std::optional<Header>& staged, Result<void> outcome, Instant now);
    [[nodiscard]] bool abandon(Kind kind, Instant now);
    Result<void> advance_position(const Header& header, Instant now);
    void begin_timeline(const std::string& why);

    storage::FileSystem& files_;
    Source& source_;
    const ArchiverOptions options_;
    const StoreTraits store_;
    Retention retention_;  // belongs to job_ while that is valid
    std::optional<Position> position_;
    Zxid zxid_saved_;  // of the position on the disk, from which a restart continues
    std::optional<Header> staged_log_;
    std::optional<Header> staged_base_;
    std::map<Kind, Collisions> collisions_;
    std::optional<SourceState> own_;  // the server's state when it last served clients
    std::optional<Writing> base_;
    std::optional<Instant> base_at_;  // when the last base was stored
    std::optional<Name> last_base_;   // that this object has stored
    Instant base_checked_at_{};
    std::optional<Instant> log_at_;  // when the position last moved
    bool base_due_ = false;
    bool retention_due_ = true;
    /// Puts staged_base_ if there is one, and otherwise applies retention. Last, because its destructor waits.
    std::future<Result<void>> job_;
};

}  // namespace zabd::backup
