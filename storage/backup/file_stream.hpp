// Streams a base backup or an archived WAL file from a running server, in pieces.
//
// - A base has the checkpoint as it is, and the log from there to the present. So the server writes nothing for a
//   backup.
// - The source throttles a base. A log is never throttled, because it must keep up with the clients' writes.
//
// Errors    those of the source, which must outlive the stream.
#pragma once

#include "storage/backup/source.hpp"

namespace zabd::backup {

class FileStream {
public:
    static constexpr std::size_t kPieceBytes = 256 << 10;

    /// Only kEvenIfStale works without a quorum.
    enum class Purpose : std::uint8_t { kBackup, kEvenIfStale, kArchive };
    static Result<FileStream> base(Source& source, Purpose purpose);
    /// Streams the log that `header` describes.
    FileStream(Source& source, Header header)
        : source_(&source), header_(std::move(header)), sent_(header_.from.zxid) {}

    [[nodiscard]] const Header& header() const { return header_; }
    /// Streams the rest of a base at full speed.
    void disable_throttling() { paced_ = false; }
    /// Empty after the end.
    Result<std::string> next();

private:
    Result<std::string> next_state();
    Result<std::string> next_transactions();

    Source* source_;
    Header header_;
    Zxid sent_;
    std::unique_ptr<storage::SnapshotSource> checkpoint_;  // until all of it is sent
    FrameEncoder encoder_;
    bool paced_ = false;
    bool begun_ = false;
    bool ended_ = false;
};

}  // namespace zabd::backup
