// How a leader brings a learner to its own history: DIFF, TRUNC or SNAP.
//
// Rules     The learner keeps the prefix that it shares with our committed history. If its last zxid is in that
//           history, it gets a DIFF. Else it gets a TRUNC to our greatest zxid below. If that is older than what our
//           log has, it gets a snapshot. So everything that the learner has when it gets UPTODATE is committed. "In the
//           history" means that the transaction is there: a zxid between our first and our last one need not be.
//           A ZooKeeper server that completes our quorum needs its COMMITs before NEWLEADER, which 3.9.3 mishandles
//           (learner_feed.hpp). If it has missed a whole epoch, as with files from before a migration, it gets a
//           snapshot. Otherwise it does not, because a snapshot leaves a gap in the log of every ZooKeeper release.
// Effects   none: a function of two histories.
// Source    ZooKeeper's own choice (docs/internals/zab.md), so a ZooKeeper learner sees only what its own leaders would
//           send.
#pragma once

#include "base/ids.hpp"
#include "zab/history.hpp"

#include <cstdint>

namespace zabd::zab {

struct SyncPlan {
    enum class Kind : std::uint8_t { kDiff, kTrunc, kSnap } kind = Kind::kSnap;
    // These two are set only for DIFF and TRUNC. For a snapshot they are known once it is opened.
    Zxid zxid;    // of the packet
    Zxid cursor;  // the learner's last zxid after the packet; the leader sends what follows
    friend bool operator==(const SyncPlan&, const SyncPlan&) = default;
};

struct LearnerHistory {
    Zxid last;                 // kZxidUnknown: it has no history that it may keep
    bool zabd = true;          // false: it cannot truncate across epochs while we have newer ones
    bool provisional = false;  // it may be unable to truncate at all
    bool establishes = false;  // its ACK of NEWLEADER may complete the leader's quorum
};
/// `committed` is in our history.
[[nodiscard]] SyncPlan plan_sync(const History& ours, Zxid committed, const LearnerHistory& learner);

}  // namespace zabd::zab
