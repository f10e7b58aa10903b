// The policy for corrupt or otherwise unusable data. Startup, a server that has closed its data, `zabd recover` and the
// simulator each report their findings, and execute the repair that is returned.
//
// Order     A lossless local repair comes first, then a resynchronisation from the other voters. Anything that may lose
//           writes is left to the operator.
// Effects   none.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>

namespace zabd::zab {

enum class Fault : std::uint8_t {
    kCorrupt,     // a start cannot read the files
    kSuspect,     // a running server has found corruption that startup might not read
    kRemoved,     // somebody has removed or replaced files of a running server
    kDistrusted,  // by consistency_check.hpp; the state in memory is affected too
};

/// Where an intact copy of everything that the server has acknowledged still exists.
enum class IntactCopy : std::uint8_t {
    kNone,
    kInFiles,   // as one state, in which proposals cannot be told from commits
    kInMemory,  // as the committed state, and the proposals after it
};

struct Findings {
    Fault fault{};
    IntactCopy copy = IntactCopy::kNone;
    bool votes_alone = false;
    bool knows_hard_state = true;  // and the directory's identity
    bool may_discard = true;       // data that a start could read: Options::repairs
};

/// No repair changes epochs or timelines, and the former files go to quarantine.
enum class Repair : std::uint8_t {
    kLeave,    // to the next start
    kRewrite,  // from the intact copy
    kRefetch,  // start without a history, and get a leader's
    kRefuse,   // change nothing, and do not serve
};
[[nodiscard]] Repair repair_for(const Findings& found);

/// Whether a running server may pause for a repair. It does so at most once a day, because the cause may persist and
/// each repair uses disk space.
[[nodiscard]] bool is_repair_due(std::optional<Instant> repaired_at, Instant now);

/// What one data directory can contribute to disaster recovery.
struct RecoverySource {
    HardState hard_state{};  // the default if it is lost
    Zxid last{};
    Zxid committed{};         // as far as the files show
    bool tree_intact = true;  // the server had exactly this state, though perhaps not last
    bool log_intact = true;   // its log has lost nothing after that state

    [[nodiscard]] Epoch epoch() const;
    [[nodiscard]] Branch branch() const { return {hard_state.timelines, last, committed}; }
};

/// Two sources between which only the operator can choose.
struct SourceConflict {
    std::size_t one = 0;
    std::size_t other = 0;
    bool forked = false;  // else they belong to different ensembles
    friend bool operator==(const SourceConflict&, const SourceConflict&) = default;
};

/// Chooses the source of the new history. An intact tree is preferred to one with missing nodes. Then the highest epoch
/// and zxid win, as in an election, and the first among equals. Requires at least one source.
[[nodiscard]] std::expected<std::size_t, SourceConflict> best_recovery_source(std::span<const RecoverySource> sources);

}  // namespace zabd::zab
