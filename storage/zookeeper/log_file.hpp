// Reads and writes transaction logs in ZooKeeper's format.
//
//   "ZKLG", version 2, database (8 bytes, any)           header, 16 bytes
//   records, one after another:
//     Adler-32 of the payload (8 bytes), its length (4), the payload, 'B'
//   zero bytes, because ZooKeeper allocates the file ahead
//
// Format    A payload is the header of a transaction, its record, and perhaps a digest (wire/zookeeper_txn.hpp).
// Errors    ErrorKind::kCorrupt with the file and the byte; those of the visitor, with the offset of the record.
// Bounds    One record is in memory, at most kLogRecordBytesMax. A record length beyond the end of the file is not
//           trusted.
//
// A record that was being written when the power went was acknowledged to nobody. Like ZooKeeper, the reader recognizes
// it because it is cut off or lacks its 'B'. A complete record with a wrong checksum is corruption.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::storage {

inline constexpr std::size_t kLogRecordBytesMax = 64 << 20;

/// Where reading ended before the end of the file, if more than allocated zeros follows.
struct TornTail {
    std::uint64_t offset = 0;
    std::string why;
};

/// Calls `visit` with each payload in order. The payload is valid only during the call.
Result<std::optional<TornTail>> read_zookeeper_log(const std::filesystem::path& path,
                                                   const std::function<Result<void>(std::string_view)>& visit);

class File;

class ZookeeperLogWriter {
public:
    static Result<std::unique_ptr<ZookeeperLogWriter>> create(const std::filesystem::path& path);
    ~ZookeeperLogWriter();

    Result<void> add(std::string_view payload);
    /// Durable on return, except for the entry in the directory.
    Result<void> finish();

private:
    explicit ZookeeperLogWriter(std::unique_ptr<File> file);
    Result<void> write_kept();

    std::unique_ptr<File> file_;
    std::uint64_t position_ = 0;
    std::string kept_;  // not written yet
};

}  // namespace zabd::storage
