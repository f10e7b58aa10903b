// Reads the records of one segment from its bytes, and tells a torn tail from corruption.
//
// Effects   none.
//
// - A batch that fails its checks is a torn tail if no batch follows it: a crash came between its write and the end of
//   its fsync, so none of its records were acknowledged.
// - If another batch of this segment follows, the failing one is corrupt: the writer starts a batch only after the
//   fsync of the previous one, and records in it which zxid is durable.
#pragma once

#include "base/result.hpp"
#include "storage/log/format.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

struct BatchPlace {
    std::uint64_t offset = 0;
    std::uint64_t end = 0;  // offset of the next batch
    Zxid before;
    Zxid last;
};

struct SegmentScan {
    std::optional<LogPosition> begin;        // what the first batch continues; nullopt: there is no batch
    LogPosition end;                         // after the last valid batch
    std::uint64_t end_offset = kBlockBytes;  // of the block where the next batch goes
    std::uint64_t torn_bytes = 0;            // after end_offset, up to the last byte that a torn write left
    std::uint64_t leftover_bytes = 0;        // after end_offset, up to the last byte that is not zero
    std::vector<BatchPlace> batches;
};

using RecordVisitor = std::function<void(const RecordView&)>;

/// Reads `segment`, which must have the number `id.number` of its log. `before` is where the previous segment ended.
/// For the oldest segment kept it is nullopt, and the position that its first batch names is accepted. Corruption gives
/// ErrorKind::kCorrupt with `file` and the offset.
Result<SegmentScan> scan_segment(std::string_view segment, const SegmentId& id, std::optional<LogPosition> before,
                                 const std::string& file, const RecordVisitor& visit);

/// The error for corruption at an offset of a log file.
Error log_corruption(const std::string& file, std::uint64_t offset, std::string_view what);

}  // namespace zabd::storage
