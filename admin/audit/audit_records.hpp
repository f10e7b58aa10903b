// Audit records while they wait in memory, and their lines in the file.
//
// Size      One multi or one session's end can cause far more records than backpressure could stop in time. So a
//           group stores what they share once, and each record takes 12 bytes and its path: no more than in a multi.
// Bounds    Long paths and users are truncated, which sets "cut":true.
// Injection Text from clients is always written as a JSON string in ASCII, so it cannot forge a line.
#pragma once

#include "core/outputs.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace zabd::admin {

/// "2026-11-23T08:15:00.123Z". Sorting these texts sorts by time, up to the year 9999.
[[nodiscard]] std::string audit_time(WallTime time);
/// The record that reports how many records were dropped.
[[nodiscard]] std::string dropped_line(std::uint64_t count, WallTime time);

/// Consecutive records that differ only in operation, path and error.
class AuditGroup {
public:
    explicit AuditGroup(const core::Audited& audited);

    /// False: `next` differs in more, or this group is full.
    [[nodiscard]] bool append(const AuditGroup& next);
    /// Each line ends with a newline.
    void for_each_line(const std::function<void(std::string_view line)>& take) const;

    [[nodiscard]] std::size_t count() const { return count_; }
    /// In memory.
    [[nodiscard]] std::size_t bytes() const { return sizeof *this + shared_.user.capacity() + operations_.capacity(); }

private:
    struct Shared {
        Zxid zxid;
        WallTime time;
        SessionId session;
        bool unknown;
        std::string address;
        std::string user;
        bool operator==(const Shared&) const = default;
    };

    Shared shared_;
    std::string operations_;  // of each record: operation, error and path, in ZooKeeper's encoding
    std::size_t count_ = 1;
};

}  // namespace zabd::admin
