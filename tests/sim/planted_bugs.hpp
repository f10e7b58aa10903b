// Bugs that tests plant in a run, to see that the checkers find them. Each one sits at a boundary between production
// parts, or between a part and the simulated world. Production code knows none of them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace zabd::sim {

enum class Bug : std::uint8_t {
    kNone,
    kAnswerBeforeSync,  // the core is told of durable records before they are written
    kSyncSkipped,       // of files
    kDirectorySyncSkipped,
    kFailedSyncRetried,  // and the success of the second sync is believed
    kZxidBeforeData,     // the checkpoint states its zxid before it holds the data up to it
    kReleasedEarly,      // log records are released when the checkpoint is requested, not when it is durable
    kTornTailAccepted,   // the records of a torn batch are accepted
    kSequenceForgotten,  // the counter of children ever created is not restored
    kSessionForgotten,   // a session is not restored
    kEphemeralKept,      // a closed session's ephemeral is restored
    kEventDropped,
    kEventBehindReply,
    kRepliesSwapped,
    kExpiredEarly,
    kPauseIgnored,
    kStepsUnbounded,
    kTimelineDropped,  // from the middle of the chain, at a start
    kWriteTwice,       // a request is handed to the core twice

    // of ensembles: the disk
    kHardStateNotDurable,  // reported as saved, but not saved
    kHardStateSavedLate,   // reported as saved before it is
    kEpochBeforeHistory,   // a learner's records are reported durable too early, so its epoch is saved first
    kAckBeforeDurable,     // the core is told of durable records before they are written
    kInstallNotAtomic,     // the new state is used before it is complete
    kErrorMeansMissing,    // a directory that cannot be examined counts as lost
    kTruncIgnored,         // the log keeps the records that TRUNC removes
    kAmnesiacCounted,      // a server whose history was lost reports it as complete
    kReadSkipsRecord,      // when the log is read for a learner
    kLogThreadDies,        // while the process continues
    kStateWrong,           // the state of one server, when it starts
    // of ensembles: what servers tell each other
    kVoteInflated,       // a server votes with a zxid that it does not have
    kQuorumOfOne,        // each server believes that its own vote is a quorum
    kLogEndUnderstated,  // in ACKEPOCH
    kSecretNotSpread,
    kDiffForAll,  // a learner gets DIFF although it has to truncate its log
    kTruncTooFar,
    kSnapshotCutShort,     // but its end mark is sent
    kSnapshotAltered,      // in one node
    kSnapshotOlder,        // than the zxid that is sent with it
    kNewLeaderEarly,       // before the history that it confirms
    kNewLeaderAckedEarly,  // counts as acknowledged as soon as it is sent
    kUpToDateEarly,        // with NEWLEADER
    kProposalAltered,
    kAckInflated,  // acknowledges more than is durable
    kAckOfDead,    // a proposal counts as acknowledged once it is sent
    kCommitBeforeQuorum,
    kCommitDropped,
    kInformDropped,
    kLeaderNeverSilent,  // a follower believes that it hears its leader, whatever happens
    // of ensembles: sessions and requests
    kRequestForwardedTwice,
    kRequestDropped,
    kRequestsSwapped,  // two of a session
    kSyncAnsweredAtOnce,
    kSyncWithoutQuorum,  // a ping counts as answered once it is sent
    kSyncSharesAnswer,   // a sync is confirmed by the answer to an earlier one that is still under way
    kSyncBeforeCommits,  // the answer overtakes COMMITs that were sent before it
    kTouchesDropped,     // of a learner's sessions
    kExpiredByFollower,
    kWatchesSetAnew,    // as if nothing had happened while the client was away
    kSessionTakenBack,  // a learner claims a session before it forwards its write, wherever the client is by now
    kEchoesFaked,       // a learner takes itself for confirmed for as long as it has a link
    kElectedWaits,      // servers that were elected and their voters wait for each other until initLimit
    kObserverPatient,   // with its own disk, without end
    kSentWithoutEnd,    // a write that breaks the link to the leader
    // of changes of the members
    kNewQuorumAssumed,  // a reconfig counts as acknowledged once it is sent (ZOOKEEPER-1699)
    kVersionIgnored,    // of two changes of one version, both succeed (ZOOKEEPER-2212)
    kMembersNotSaved,   // a restart goes back to those of zoo.cfg (ZOOKEEPER-2865, 2819)
    kDeadlockOnChange,  // of the links for elections (ZOOKEEPER-2080)
    // of mishandled data
    kTimelinesForgotten,  // at each start, in notifications and in LEADERINFO
    kArchiveIgnored,
    kCopyUnrecognised,
    kFeedFromNow,      // a lookup's feed begins at the applied zxid
    kFeedIgnoresAcls,  // every lookup is the super user's
    kFeedLacksLog,     // no read of the disk gives a feed records
};

struct BugName {
    Bug bug;
    std::string_view name;
};
inline constexpr std::array kBugs{
    BugName{Bug::kAnswerBeforeSync, "answer-before-sync"},
    BugName{Bug::kSyncSkipped, "sync-skipped"},
    BugName{Bug::kDirectorySyncSkipped, "directory-sync-skipped"},
    BugName{Bug::kFailedSyncRetried, "failed-sync-retried"},
    BugName{Bug::kZxidBeforeData, "zxid-before-data"},
    BugName{Bug::kReleasedEarly, "released-early"},
    BugName{Bug::kTornTailAccepted, "torn-tail-accepted"},
    BugName{Bug::kSequenceForgotten, "sequence-forgotten"},
    BugName{Bug::kSessionForgotten, "session-forgotten"},
    BugName{Bug::kEphemeralKept, "ephemeral-kept"},
    BugName{Bug::kEventDropped, "event-dropped"},
    BugName{Bug::kEventBehindReply, "event-behind-reply"},
    BugName{Bug::kRepliesSwapped, "replies-swapped"},
    BugName{Bug::kExpiredEarly, "expired-early"},
    BugName{Bug::kPauseIgnored, "pause-ignored"},
    BugName{Bug::kStepsUnbounded, "steps-unbounded"},
    BugName{Bug::kTimelineDropped, "timeline-dropped"},
    BugName{Bug::kWriteTwice, "write-twice"},
    BugName{Bug::kHardStateNotDurable, "hard-state-not-durable"},
    BugName{Bug::kHardStateSavedLate, "hard-state-saved-late"},
    BugName{Bug::kEpochBeforeHistory, "epoch-before-history"},
    BugName{Bug::kAckBeforeDurable, "ack-before-durable"},
    BugName{Bug::kInstallNotAtomic, "install-not-atomic"},
    BugName{Bug::kErrorMeansMissing, "error-means-missing"},
    BugName{Bug::kTruncIgnored, "trunc-ignored"},
    BugName{Bug::kAmnesiacCounted, "amnesiac-counted"},
    BugName{Bug::kReadSkipsRecord, "read-skips-record"},
    BugName{Bug::kLogThreadDies, "log-thread-dies"},
    BugName{Bug::kStateWrong, "state-wrong"},
    BugName{Bug::kVoteInflated, "vote-inflated"},
    BugName{Bug::kQuorumOfOne, "quorum-of-one"},
    BugName{Bug::kLogEndUnderstated, "log-end-understated"},
    BugName{Bug::kSecretNotSpread, "secret-not-spread"},
    BugName{Bug::kDiffForAll, "diff-for-all"},
    BugName{Bug::kTruncTooFar, "trunc-too-far"},
    BugName{Bug::kSnapshotCutShort, "snapshot-cut-short"},
    BugName{Bug::kSnapshotAltered, "snapshot-altered"},
    BugName{Bug::kSnapshotOlder, "snapshot-older"},
    BugName{Bug::kNewLeaderEarly, "newleader-early"},
    BugName{Bug::kNewLeaderAckedEarly, "newleader-acked-early"},
    BugName{Bug::kUpToDateEarly, "uptodate-early"},
    BugName{Bug::kProposalAltered, "proposal-altered"},
    BugName{Bug::kAckInflated, "ack-inflated"},
    BugName{Bug::kAckOfDead, "ack-of-dead"},
    BugName{Bug::kCommitBeforeQuorum, "commit-before-quorum"},
    BugName{Bug::kCommitDropped, "commit-dropped"},
    BugName{Bug::kInformDropped, "inform-dropped"},
    BugName{Bug::kLeaderNeverSilent, "leader-never-silent"},
    BugName{Bug::kRequestForwardedTwice, "request-forwarded-twice"},
    BugName{Bug::kRequestDropped, "request-dropped"},
    BugName{Bug::kRequestsSwapped, "requests-swapped"},
    BugName{Bug::kSyncAnsweredAtOnce, "sync-answered-at-once"},
    BugName{Bug::kSyncWithoutQuorum, "sync-without-quorum"},
    BugName{Bug::kSyncSharesAnswer, "sync-shares-answer"},
    BugName{Bug::kSyncBeforeCommits, "sync-before-commits"},
    BugName{Bug::kTouchesDropped, "touches-dropped"},
    BugName{Bug::kExpiredByFollower, "expired-by-follower"},
    BugName{Bug::kWatchesSetAnew, "watches-set-anew"},
    BugName{Bug::kSessionTakenBack, "session-taken-back"},
    BugName{Bug::kEchoesFaked, "echoes-faked"},
    BugName{Bug::kElectedWaits, "elected-waits"},
    BugName{Bug::kObserverPatient, "observer-patient"},
    BugName{Bug::kSentWithoutEnd, "sent-without-end"},
    BugName{Bug::kNewQuorumAssumed, "new-quorum-assumed"},
    BugName{Bug::kVersionIgnored, "version-ignored"},
    BugName{Bug::kMembersNotSaved, "members-not-saved"},
    BugName{Bug::kDeadlockOnChange, "deadlock-on-change"},
    BugName{Bug::kTimelinesForgotten, "timelines-forgotten"},
    BugName{Bug::kArchiveIgnored, "archive-ignored"},
    BugName{Bug::kCopyUnrecognised, "copy-unrecognised"},
    BugName{Bug::kFeedFromNow, "feed-from-now"},
    BugName{Bug::kFeedIgnoresAcls, "feed-ignores-acls"},
    BugName{Bug::kFeedLacksLog, "feed-lacks-log"},
};

/// The bug planted in this run, if any.
struct Planted {
    Bug bug = Bug::kNone;
    [[nodiscard]] bool is(Bug asked) const { return bug == asked; }
    /// The bug makes a server receive packets that nobody sent. They must not arrive in the middle of another packet.
    [[nodiscard]] bool makes_hear() const {
        return is(Bug::kNewLeaderAckedEarly) || is(Bug::kAckOfDead) || is(Bug::kSyncAnsweredAtOnce) ||
               is(Bug::kLeaderNeverSilent) || is(Bug::kNewQuorumAssumed) || is(Bug::kEchoesFaked) ||
               is(Bug::kSyncWithoutQuorum);
    }
};

}  // namespace zabd::sim
