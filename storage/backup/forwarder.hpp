// Passes the files of an archive directory on to the archive command, at a pace of its own.
//
// The command does not get an Archiver then, because it may rely on finding its file in that directory.
//
// Order     That of the names, but logs overtake a base that the log before it leads to: they need only an earlier one.
// Format    The queue is a directory with an empty file for each name. The directory's Archiver adds one before it saves
//           its position, so a file that a crash keeps out of the queue is covered by the next one.
#pragma once

#include "storage/backup/destination.hpp"

#include <future>
#include <utility>

namespace zabd::backup {

struct ForwarderOptions {
    OpenStore open_store;  // whose staging is the archive directory
    std::filesystem::path queue;
    std::filesystem::path position_file;  // of the directory's Archiver
    OnGap on_gap;
    std::launch jobs = std::launch::deferred;  // as in ArchiverOptions
};

class Forwarder final : public Destination {
public:
    /// `files` must outlive the object.
    Forwarder(storage::FileSystem& files, ForwarderOptions options) : files_(files), options_(std::move(options)) {}

    static Result<void> enqueue(storage::FileSystem& files, const std::filesystem::path& queue, const Name& name);

    Result<void> archive_log(Instant now) override;
    [[nodiscard]] const std::optional<Position>& position() const override { return position_; }
    [[nodiscard]] bool base_is_due() const override { return !base_.empty(); }
    Result<void> continue_base(Instant now, Pace pace) override;

private:
    storage::FileSystem& files_;
    ForwarderOptions options_;
    std::optional<Position> position_;
    std::string base_;               // the oldest in the queue that logs have overtaken
    std::future<Result<void>> job_;  // puts base_. Last, because its destructor waits
};

}  // namespace zabd::backup
