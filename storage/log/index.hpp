// Tells where records are in the log's files, so that a reader need not scan a segment from its beginning.
//
// - The index has the segments that hold valid records, in order: the end of each, and the place of a batch about every
//   kMarkBytes.
// - While a Reading exists, its first segment and all later ones are not released.
//
// Threads   All functions may be called from any thread. The writer updates the index, readers query it.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

namespace zabd::storage {

class LogIndex {
public:
    static constexpr std::uint64_t kMarkBytes = 256 << 10;

    explicit LogIndex(Zxid zxid_begin) : zxid_begin_(zxid_begin) {}

    // --- for the writer ---
    /// Adds a batch after all others. It continues `before`, its last record is `last`, and it ends at offset `end` of
    /// the segment.
    void add_batch(std::uint64_t segment, std::uint64_t offset, std::uint64_t end, Zxid before, Zxid last);
    /// Marks all records after `up_to` as truncated.
    void cut(Zxid up_to);
    /// Removes `segment`, the oldest one. Returns false and keeps it if it is being read.
    bool release(std::uint64_t segment);

    // --- for a reader ---
    [[nodiscard]] Zxid zxid_begin() const;

    struct Extent {
        std::uint64_t segment = 0;
        std::uint64_t begin = 0;  // offset of a batch that begins at or before the requested position
        std::uint64_t end = 0;    // after the last batch
        Zxid zxid_last;           // records after this one were truncated
    };
    /// The parts of the segments to read for the records after a zxid, in order.
    class Reading {
    public:
        Reading(LogIndex& index, std::vector<Extent> found) : extents(std::move(found)), index_(index) {}
        ~Reading();
        Reading(const Reading&) = delete;
        Reading& operator=(const Reading&) = delete;

        const std::vector<Extent> extents;  // at least one

    private:
        LogIndex& index_;
    };
    /// nullptr: `after` is older than the oldest record kept, or no record follows it.
    [[nodiscard]] std::unique_ptr<Reading> read_after(Zxid after);

private:
    struct Mark {
        std::uint64_t offset = 0;
        Zxid before;
    };
    struct Segment {
        std::uint64_t number = 0;
        std::uint64_t end = 0;
        Zxid zxid_last;
        std::vector<Mark> marks;  // of its first batch, and of some later ones
    };

    mutable std::mutex mutex_;  // guards all members below
    Zxid zxid_begin_;
    std::deque<Segment> segments_;
    std::multiset<std::uint64_t> pinned_;  // the first segment of each Reading
};

}  // namespace zabd::storage
