// The history in our log, as far as ZAB needs it: where it begins and ends, where epochs end, and the newest records.
//
// - Within an epoch the counter rises by exactly 1, starting at 1. With the last zxid of every epoch known, we can tell
//   whether any zxid is in the history without reading its record (hazards Z-19, Z-20).
// - The window keeps the newest records in memory: those that are not delivered yet, and some delivered ones for
//   learners that lag a little. Older records are read from the log.
#pragma once

#include "base/ids.hpp"
#include "base/log_record.hpp"
#include "base/ring.hpp"

#include <cstddef>
#include <optional>
#include <vector>

namespace zabd::zab {

/// The records after `from` up to `to`, as far as they are of the epoch of `to`. For statistics.
[[nodiscard]] constexpr std::uint64_t records_between(Zxid from, Zxid to) {
    if (to <= from) return 0;
    return to.counter() - (from.epoch() == to.epoch() ? from.counter() : 0);
}

class History {
public:
    /// The log has the records after `begin` up to `last`. `epoch_ends`: the last zxid of each epoch before that of
    /// `last`.
    History(Zxid begin, Zxid last, std::vector<Zxid> epoch_ends);

    [[nodiscard]] Zxid begin() const { return begin_; }
    [[nodiscard]] Zxid last() const { return last_; }

    /// Requires follows(last(), record.zxid).
    void append(LogRecord record);
    /// Removes all records after `up_to`, which is in the history.
    void truncate(Zxid up_to);
    /// A snapshot that is complete up to `zxid` replaces the history.
    void reset(Zxid zxid);
    /// The log has discarded the records up to `begin`.
    void begin_at(Zxid begin);

    /// The highest zxid in the history that is not above `zxid`; begin() is in it. nullopt: `zxid` is below begin().
    [[nodiscard]] std::optional<Zxid> greatest_up_to(Zxid zxid) const;
    [[nodiscard]] bool holds(Zxid zxid) const { return greatest_up_to(zxid) == zxid; }

    /// The record that follows `after`, if the window has it. Valid until the next change.
    [[nodiscard]] const LogRecord* next(Zxid after) const;
    /// Prefetches the records after this one, which will soon be copied in order. The log's thread touched them last.
    void prefetch_next(Zxid after) const;
    /// Drops the oldest records of the window, none above `up_to`, until the others take at most `bytes_max`.
    void trim(std::size_t bytes_max, Zxid up_to);
    [[nodiscard]] std::size_t window_bytes() const { return window_bytes_; }

private:
    void check_window() const;

    Zxid begin_;
    Zxid last_;
    std::vector<Zxid> epoch_ends_;  // above begin_ and below last_, ascending
    Ring<LogRecord> window_;        // all records after window_begin_, up to last_
    Zxid window_begin_;
    std::size_t window_bytes_ = 0;
};

}  // namespace zabd::zab
