// The byte format of the log: segments, batches and records. docs/internals/storage.md has the tables of offsets.
//
// Effects   none. Numbers are big-endian.
//
// - A segment is the file SEGMENT.log, where SEGMENT is its number in 16 hex digits. Numbers start at 1, rise by one
//   and are never reused. A recycled file gets a new number: batches left over from its earlier use carry the old
//   number and are ignored.
// - The identity is 64 random bits of the data directory. No client can know them, so none can forge a batch inside the
//   data of a transaction.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

/// Batches start at multiples of this, so that no later write touches a block that holds an earlier batch.
inline constexpr std::uint64_t kBlockBytes = 4096;
inline constexpr std::uint64_t kSegmentHeaderBytes = 32;  // before its length; the rest of the first block is unused
inline constexpr std::uint64_t kBatchHeaderBytes = 64;
inline constexpr std::uint64_t kRecordHeaderBytes = 16;

/// Upper bound of the bytes that a record alone in a batch needs besides its transaction, padding to a full block
/// included.
inline constexpr std::uint64_t kRecordOverheadBytesMax = kBatchHeaderBytes + kRecordHeaderBytes + kBlockBytes;

static_assert(kSegmentHeaderBytes <= kBlockBytes && kBatchHeaderBytes + kRecordHeaderBytes <= kBlockBytes);

[[nodiscard]] constexpr std::uint64_t to_block_end(std::uint64_t bytes) {
    return (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
}

/// Identifies a segment: the log that it belongs to, and its number.
struct SegmentId {
    std::uint64_t log_identity = 0;
    std::uint64_t number = 0;
    friend bool operator==(const SegmentId&, const SegmentId&) = default;
};

struct SegmentHeader {
    SegmentId id;
    bool recycled = false;    // after the last batch there may be bytes of an earlier use, which are ignored
    std::uint64_t bytes = 0;  // of the file when it was built. 0: unknown, as 0.2.0 does not write it
};

/// A position in the history that the log holds.
struct LogPosition {
    Zxid zxid;                // of the last record
    std::uint64_t chain = 0;  // hash over all records up to this one
    friend bool operator==(const LogPosition&, const LogPosition&) = default;
};

struct BatchHeader {
    SegmentId segment;
    std::uint64_t offset = 0;  // of this batch in the segment
    LogPosition before;        // the position that this batch continues
    Zxid zxid_durable;         // known to be durable when this batch was written
    std::uint32_t record_count = 0;
    std::uint32_t body_bytes = 0;  // of all records, including their headers

    [[nodiscard]] bool without_records() const { return record_count == 0 && body_bytes == 0; }
    [[nodiscard]] std::uint64_t end() const { return to_block_end(offset + kBatchHeaderBytes + body_bytes); }
};

struct RecordView {
    Zxid zxid;
    std::string_view txn;
    std::uint32_t crc = 0;
};

/// The position at which a log starts: after `zxid`.
[[nodiscard]] LogPosition log_origin(std::uint64_t log_identity, Zxid zxid = {});
/// The position after `record`, in a log that stood at `before`.
[[nodiscard]] LogPosition advanced(const LogPosition& before, const RecordView& record);

[[nodiscard]] std::string segment_name(std::uint64_t number);
[[nodiscard]] std::optional<std::uint64_t> segment_number(std::string_view name);

/// The whole first block of a segment.
[[nodiscard]] std::string encode_segment_header(const SegmentHeader& header);
/// nullopt: this is not a segment header, or its checksum is wrong.
[[nodiscard]] std::optional<SegmentHeader> decode_segment_header(std::string_view segment);

/// Builds a batch, padded to the end of its last block.
class BatchEncoder {
public:
    /// Clears `out`, which holds the whole batch after finish().
    BatchEncoder(std::string& out, const BatchHeader& header);
    void add(Zxid zxid, std::string_view txn);
    /// Returns the position of the log after this batch.
    LogPosition finish();

private:
    std::string& out_;
    BatchHeader header_;
    LogPosition position_;
};

/// nullopt: no batch of this segment begins at this offset. The body is not checked.
[[nodiscard]] std::optional<BatchHeader> decode_batch_header(std::string_view segment, const SegmentId& id,
                                                             std::uint64_t offset);

/// As decode_batch_header(), but `batch` holds the bytes from that offset on.
[[nodiscard]] std::optional<BatchHeader> decode_batch_header_at(std::string_view batch, const SegmentId& id,
                                                                std::uint64_t offset);

/// Decodes the records of the batch with this header. `broken_at` becomes the offset of the first record that fails its
/// checks, or nullopt.
void decode_batch_body(std::string_view segment, const BatchHeader& header, std::vector<RecordView>& records,
                       std::optional<std::uint64_t>& broken_at);

}  // namespace zabd::storage
