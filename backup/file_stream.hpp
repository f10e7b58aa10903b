// The bytes of a base or a log, piece by piece, from a running server.
//
// Base      The checkpoint as it is, and the log from there to the present. So the server writes nothing for a backup.
// Pace      A base is paced by its source. A log is not, because it must keep up with the clients.
// Errors    those of the source, which must outlive the stream.
#pragma once

#include "backup/source.hpp"

namespace zabd::backup {

class FileStream {
public:
    static constexpr std::size_t kPieceBytes = 256 << 10;

    static Result<FileStream> base(Source& source, bool of_archive = false);
    /// `header`: of a log.
    FileStream(Source& source, Header header)
        : source_(&source), header_(std::move(header)), sent_(header_.from.zxid) {}

    [[nodiscard]] const Header& header() const { return header_; }
    /// From now on a base is not paced either.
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
