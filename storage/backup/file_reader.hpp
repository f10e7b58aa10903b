// Reads a base backup or an archived WAL file, plain or gzip, and runs every check that does not need the tree.
//
// It checks checksums, the order of frames, that the state decodes, and that the transactions lead from the header's
// first zxid to its last one without a gap.
//
// Errors    ErrorKind::kCorrupt with file and byte; ErrorKind::kUnsupported for a later format; those of the visitor.
// Bounds    One frame is in memory.
#pragma once

#include "base/result.hpp"
#include "storage/backup/format.hpp"
#include "storage/disk/input.hpp"
#include "wire/snapshot_stream.hpp"
#include "wire/txns.hpp"

#include <functional>
#include <memory>

namespace zabd::backup {

/// A view of a transaction's bytes.
struct Transaction {
    wire::TxnHeader header;
    std::string_view body;

    /// nullopt: too short for a header.
    static std::optional<Transaction> of(std::string_view bytes);
};

/// Each function is optional.
struct FileVisitor {
    std::function<Result<void>(wire::SnapshotElement&&)> on_element{};
    std::function<Result<void>()> on_state{};  // after the last element
    std::function<Result<void>(const Transaction&)> on_transaction{};
};

class FileReader {
public:
    /// These read the header. `path` names the input in errors.
    static Result<FileReader> open(std::unique_ptr<storage::Input> input, const std::filesystem::path& path);
    static Result<FileReader> open(storage::FileSystem& files, const std::filesystem::path& path);

    [[nodiscard]] const Header& header() const { return header_; }
    /// Reads the rest. Call it once.
    Result<void> read(const FileVisitor& visitor);

private:
    FileReader() = default;
    Result<void> read_header();
    Result<void> read_state(const FileVisitor& visitor);
    Result<void> visit_transactions(const FileVisitor& visitor, Zxid& last) const;
    Result<Frame> read_frame();
    Result<void> read_bytes(std::size_t count);
    [[nodiscard]] std::string_view content() const { return std::string_view(bytes_).substr(1); }
    [[nodiscard]] std::unexpected<Error> corruption(std::string_view what) const;

    std::filesystem::path path_;
    std::unique_ptr<storage::Input> input_;
    std::uint64_t position_ = 0;
    std::uint64_t frame_at_ = 0;
    std::uint32_t checksum_ = 0;
    std::string bytes_;  // read last
    Header header_;
};

}  // namespace zabd::backup
