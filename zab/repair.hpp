// What is done about data that cannot be used as they are. A start, a server that has closed its data, `zabd recover`
// and the simulator report what they found, and carry out the answer.
//
// Order     First what loses nothing, then what the other voters make good. What may lose writes is the operator's.
// Effects   none.
#pragma once

#include "base/hard_state.hpp"
#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <expected>
#include <span>

namespace zabd::zab {

enum class Fault : std::uint8_t {
    kCorrupt,     // a start cannot read the files
    kSuspect,     // a running server has found corruption, which a start may never meet
    kRemoved,     // somebody has removed or replaced files of a running server
    kDistrusted,  // by the verdict of consistency_check.hpp, which covers the memory too
};

/// Where everything still is that the server has acknowledged.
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

/// What is left of a history in one directory.
struct RecoverySource {
    HardState hard_state{};  // the default if it is lost
    Zxid last{};
    Zxid committed{};         // as far as the files show
    bool tree_intact = true;  // the server had exactly this state, though perhaps not last
    bool log_intact = true;   // and nothing after it

    [[nodiscard]] Epoch epoch() const;
    [[nodiscard]] Branch branch() const { return {hard_state.timelines, last, committed}; }
};

/// Two survivors between which only the operator can choose.
struct SourceConflict {
    std::size_t one = 0;
    std::size_t other = 0;
    bool forked = false;  // else they belong to different ensembles
    friend bool operator==(const SourceConflict&, const SourceConflict&) = default;
};

/// Which one begins the new history. A tree that a server really had comes before one with holes. Then as in an
/// election: the highest epoch, and within it the highest zxid. Among equals the first. Requires at least one.
[[nodiscard]] std::expected<std::size_t, SourceConflict> best_recovery_source(std::span<const RecoverySource> sources);

}  // namespace zabd::zab
