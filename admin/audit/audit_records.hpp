// The compact encoding of queued audit records, and their formatting as lines.
//
// - One multi or one session's end can cause far more records than backpressure could stop in time. So a batch stores
//   what consecutive records share once, and each takes 13 bytes and its path: less than in a multi.
// - Text from clients is always written as a JSON string in ASCII, so it cannot forge a line.
//
// Bounds    Long paths and users are truncated, which sets "cut":true.
#pragma once

#include "core/outputs.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace zabd::admin {

/// "2026-11-23T08:15:00.123Z". Sorting these texts sorts by time, up to the year 9999.
[[nodiscard]] std::string audit_time(WallTime time);
/// The record that reports how many records were dropped.
[[nodiscard]] std::string dropped_line(std::uint64_t count, WallTime time);

/// Records in a block of fixed size. Adding them only copies bytes, so that another thread can do the formatting.
class AuditBatch {
public:
    static constexpr std::size_t kBytes = 16 << 10;

    AuditBatch() { encoded_.reserve(kBytes - 1); }

    /// Adds as many leading records as fit, and returns their number: at least one if the batch was empty.
    [[nodiscard]] std::size_t add(std::span<const core::Audited> records);
    /// Each line ends with a newline.
    void for_each_line(const std::function<void(std::string_view line)>& emit) const;
    [[nodiscard]] std::size_t count() const { return count_; }

private:
    std::string encoded_;
    std::size_t count_ = 0;
    std::size_t origin_at_ = 0;  // of the last record, in encoded_
    Zxid zxid_;                  // of the last record
};

}  // namespace zabd::admin
