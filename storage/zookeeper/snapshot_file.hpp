// Reads and writes snapshot files in ZooKeeper's format: header, sessions, ACL lists and nodes, then checksums.
//
//   "ZKSN", version 2, -1                                  header, 16 bytes
//   wire/snapshot_stream.hpp, without its signature
//   Adler-32 (8 bytes), "/"                                checksum of all bytes before it
//   zxid, 2, digest of the tree at that zxid (20 bytes)    since ZooKeeper 3.6
//   Adler-32, "/"
//   zxid (8 bytes)                                         since ZooKeeper 3.9
//   Adler-32, "/"
//
// Format    Which parts follow the first checksum is known from the number of bytes after it. Numbers are big-endian.
// Errors    ErrorKind::kCorrupt with the file and the byte. In a compressed file the byte is counted in the
//           decompressed content.
// Bounds    Only the element being read is in memory (kSnapshotElementBytesMax).
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "wire/snapshot_stream.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::storage {

struct TreeDigest {
    Zxid zxid;
    std::uint64_t value = 0;
    friend bool operator==(const TreeDigest&, const TreeDigest&) = default;
};

inline constexpr std::size_t kSnapshotElementBytesMax = 64 << 20;

/// The check by which ZooKeeper decides whether to use a file at all: the first bytes of a compressed file, the last
/// bytes of an uncompressed one.
Result<bool> looks_complete(const std::filesystem::path& snapshot);

/// Calls `visit` with the elements in order. Returns the digest, if the file has one. The elements are valid only if
/// the call succeeds. `zxid`, unless nullptr, gets the zxid at the end of the file, if there is one.
Result<std::optional<TreeDigest>> read_zookeeper_snapshot(
    const std::filesystem::path& path, const std::function<Result<void>(wire::SnapshotElement&&)>& visit,
    Zxid* zxid = nullptr);

class File;

/// Writes an uncompressed snapshot. The file is not valid before finish().
class ZookeeperSnapshotWriter {
public:
    static Result<std::unique_ptr<ZookeeperSnapshotWriter>> create(const std::filesystem::path& path);
    ~ZookeeperSnapshotWriter();

    /// The next bytes of the stream, up to the mark after the nodes (SnapshotEncoder::end_nodes()).
    Result<void> add(std::string_view bytes);
    /// Adds a whole stream without its signature. `next` appends the next bytes, and returns false with the last ones.
    Result<void> add_stream(const std::function<Result<bool>(std::string&)>& next);
    /// Durable on return, except for the entry in the directory. With `zxid` the file ends as those of ZooKeeper 3.9.
    Result<void> finish(const TreeDigest& digest, std::optional<Zxid> zxid = {});

private:
    explicit ZookeeperSnapshotWriter(std::unique_ptr<File> file);
    Result<void> seal();

    std::unique_ptr<File> file_;
    std::uint64_t position_ = 0;
    std::uint32_t checksum_ = 1;
};

}  // namespace zabd::storage
