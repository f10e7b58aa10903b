// The transactions that this server has applied, as far as its log has them: in zab's window, or read from the disk.
//
// Bounds    One read at a time, so learners wait for the disk behind one at most. The last few reads are kept for all
//           feeds, until none has used them for some seconds.
#pragma once

#include "base/log_record.hpp"
#include "core/context.hpp"
#include "wire/feed.hpp"

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

namespace zabd::core {

/// The position of the state that this server has applied.
[[nodiscard]] wire::Position position_applied(const Pipeline& pipeline);
/// False: the tree is not in memory, or is still a part of a ZooKeeper leader's fuzzy snapshot.
[[nodiscard]] bool has_exact_state(const Pipeline& pipeline);

class CommittedLog {
public:
    static constexpr std::uint64_t kReadTag = UINT64_MAX;  // no ReadLog of zab has it

    explicit CommittedLog(const CoreView& core) : core_(core) {}

    /// nullopt: a feed may begin there. Otherwise kTooOld or kOtherHistory.
    [[nodiscard]] std::optional<wire::BatchStatus> objection_to(wire::Position position) const;
    /// The record that follows `after`, which is in the history and below the applied zxid. nullptr: it has to be read.
    /// Valid until the next input.
    [[nodiscard]] const LogRecord* next(Zxid after);

    /// The zxid after which a read is under way.
    [[nodiscard]] std::optional<Zxid> reading() const;
    void read(Zxid after, Outputs& out);
    /// If next() of reading() still fails afterwards, the log has lost these records.
    void on(const LogRead& read);
    void time_passed();

private:
    struct Chunk {
        Zxid after;
        std::vector<LogRecord> records;  // not empty
    };
    struct Read {
        Zxid after;
        Zxid applied;  // when it began. Later records might be truncated
    };

    CoreView core_;
    std::deque<Chunk> chunks_;  // the newest first
    Instant used_at_{};
    std::optional<Read> read_;
};

}  // namespace zabd::core
