// Passes the files of an archive directory on to the archive command, at a pace of its own.
//
// The command does not get an Archiver then, because it may rely on finding its file in that directory.
//
// Format    The queue is a directory with an empty file for each name. The directory's Archiver adds one before it saves
//           its position, so a file that a crash keeps out of the queue is covered by the next one.
#pragma once

#include "storage/backup/destination.hpp"

#include <utility>

namespace zabd::backup {

struct ForwarderOptions {
    OpenStore open_store;  // whose staging is the archive directory
    std::filesystem::path queue;
    std::filesystem::path position_file;  // of the directory's Archiver
    OnGap on_gap;
};

class Forwarder final : public Destination {
public:
    /// `files` must outlive the object.
    Forwarder(storage::FileSystem& files, ForwarderOptions options) : files_(files), options_(std::move(options)) {}

    static Result<void> enqueue(storage::FileSystem& files, const std::filesystem::path& queue, const Name& name);

    Result<void> archive_log(Instant now) override;
    [[nodiscard]] const std::optional<Position>& position() const override { return position_; }

private:
    storage::FileSystem& files_;
    ForwarderOptions options_;
    std::optional<Position> position_;
};

}  // namespace zabd::backup
