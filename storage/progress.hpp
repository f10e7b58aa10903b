// What the log and the checkpoint report to their owner. These are plain values, so pure code may include this header.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <limits>

namespace zabd::storage {

inline constexpr std::uint64_t kUnlimitedSpace = std::numeric_limits<std::uint64_t>::max();

struct LogProgress {
    Zxid zxid_durable;  // this record and all earlier ones survive a power loss
    /// Bytes of batches (storage/log/format.hpp) that still fit after zxid_durable. Later records wait until the
    /// disk has space again. kUnlimitedSpace unless the disk is full.
    std::uint64_t free_bytes = kUnlimitedSpace;
    Zxid zxid_begin{};              // records after this one can be read
    std::uint64_t truncations = 0;  // made durable since the start; zxid_durable is the value after the last of them
    std::uint64_t segment_bytes = kUnlimitedSpace;  // of the segment that free_bytes or allocated_bytes is in
    /// Bytes of batches that fit after zxid_durable without a new file, whatever their sizes.
    std::uint64_t allocated_bytes = kUnlimitedSpace;
    bool has_next_segment = false;
    friend bool operator==(const LogProgress&, const LogProgress&) = default;
};

/// The log that is kept for feeds, although no recovery needs it.
struct LogReach {
    Zxid after = kZxidUnknown;    // the records after this one
    std::uint64_t bytes_max = 0;  // of all closed segments together. Beyond that the oldest ones are released
    friend bool operator==(const LogReach&, const LogReach&) = default;
};

struct CheckpointProgress {
    Zxid zxid_durable;          // the checkpoint on disk holds everything up to here
    bool behind = false;        // more than CheckpointLevels::behind is pending
    bool out_of_space = false;  // the last batch found no space
    friend bool operator==(const CheckpointProgress&, const CheckpointProgress&) = default;
};

}  // namespace zabd::storage
