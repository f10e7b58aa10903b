// The inputs and outputs of a QuorumPeer.
//
// Order     Execute outputs in the order given: first in, first out for the transaction log, for the hard state and for
//           each link. Report disk completions in the order of their requests.
//
// A link is one connection on the quorum port, between a learner and its leader. Its id is never reused. Inputs that
// still come from a closed link are ignored.
#pragma once

#include "base/bytes.hpp"
#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "base/log_record.hpp"
#include "base/time.hpp"
#include "wire/alive.hpp"
#include "wire/election_packets.hpp"
#include "wire/member_report.hpp"
#include "wire/quorum.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace zabd::zab {

// --- inputs ----------------------------------------------------------------------------------------------------------

/// A record that was in our log at start. These come first of all inputs, in log order. `txn` may be null if there was
/// no memory for it.
struct Logged {
    Zxid zxid;
    Bytes txn;
};
/// Before Start, in a hot restart: state from the previous process.
struct Inherited {
    wire::RecordedEpochs recorded;
};
/// What an archive has of one history.
struct ArchivedHistory {
    Lineage lineage{};
    std::vector<Branch> ends{};  // one for each branch, the highest first
    WallTime first_written{};
    WallTime last_written{};
};
/// What one of the server's archives had when the server started. It may come before Start, or at any later time.
struct ArchiveRead {
    Zxid highest{};                            // of any history
    std::vector<ArchivedHistory> histories{};  // ours, and the latest of those that go further
};
/// Recovery is over. Nothing is sent to other servers before this.
struct Start {
    WallTime wall{};  // only for the first epoch of a history
};
struct Tick {
    WallTime wall{};
};
/// Leader: broadcast this transaction. `zxid` is what next_zxid() returned.
struct Submit {
    Zxid zxid;
    std::string_view txn;  // valid during the step
};
/// Leader: check that a quorum still followed us at some moment after a sync began. Answered by Confirmed, in order for
/// each asker; never answered if we are no longer the leader, or the asker's link closes.
struct Confirm {
    LinkId asker = LinkId::kNone;  // the learner that has forwarded the sync, or this server
};

/// Leader: transfer leadership to a follower. Everything proposed so far is finished first, and no new transaction is
/// accepted meanwhile. If no follower has our whole history within one tick, we continue to lead. Ignored if no
/// follower could become the leader.
struct StepDown {};
/// Leader: rotate the key for session passwords on all members. Ignored unless QuorumPeer::why_cannot_rotate_key() is
/// empty.
struct RotateKey {
    ClusterSecret random{};
};

/// Leader: an authorised reconfig names these servers, so they may synchronise before they are members.
struct Invite {
    std::set<ServerId> servers;
};

/// All records up to this one survive a power cut.
struct LogDurable {
    Zxid up_to;
};
/// Answers TruncateLog.
struct LogTruncated {
    Zxid up_to;
};
/// The disk works, but the shell delays its LogDurable reports so that the checkpoint can catch up. Not a stalled disk.
struct LogReportsDelayed {};
/// The checkpoint has begun another step of its work on the disk, or is idle.
struct CheckpointStep {
    std::uint64_t number = 0;  // 0: idle
};
/// Whether the transaction log is too short of space to record session attachments. If so, a leader that cannot
/// transfer leadership to a member with free space ends its epoch, and a new leader announces an epoch without such
/// records.
struct LogSpaceLow {
    bool low = false;
};

/// Backpressure from the core, which has not applied all delivered transactions yet. `held` = false resumes deliveries.
struct HoldDeliveries {
    bool held = false;
};

/// Whether the disk is out of space for the transaction log or the checkpoint, beyond what is reserved.
struct DiskFull {
    bool full = true;
};
/// The log was trimmed: only records after `after` can still be read.
struct LogBegins {
    Zxid after;
};
/// Answers ReadLog. Empty: the log no longer has these records.
struct LogRead {
    std::uint64_t tag = 0;
    std::vector<LogRecord> records;
};
/// Answers SaveHardState.
struct HardStateSaved {};

struct LinkOpened {
    LinkId link{};
    bool dialled = false;  // true: we connected, for DialLeader; false: a learner connected to us
    bool exposed = false;  // unencrypted although TLS is configured: never send the session key on it
};
/// The last DialLeader failed.
struct DialFailed {};
struct LinkClosed {
    LinkId link{};
};
/// Part of a packet has arrived on the link.
struct LinkActive {
    LinkId link{};
};
/// Answers AwaitDrained.
struct LinkDrained {
    LinkId link{};
};

struct Packet {
    LinkId link{};
    wire::QuorumPacket packet;
};

/// Leader: answers OpenSnapshot. A view of a checkpoint, complete up to `zxid`, is ready to be streamed.
struct SnapshotOpened {
    LinkId link{};
    Zxid zxid;
};
/// Leader: answers StreamSnapshot. The whole snapshot is on its way to the learner.
struct SnapshotStreamed {
    LinkId link{};
};
/// Learner: the snapshot that follows a SNAP packet continues, is complete, or is broken.
struct SnapshotProgress {
    LinkId link{};
    enum class Kind : std::uint8_t { kMore, kComplete, kBroken } kind = Kind::kMore;
    std::size_t bytes = 0;     // received since the last such input
    bool has_tenants = false;  // the complete snapshot
};
/// Learner: answers InstallSnapshot. The snapshot has durably replaced log, checkpoint and state.
struct SnapshotInstalled {
    Zxid zxid;
};

struct ElectionMessage {
    ServerId from{};
    wire::Notification notification;
    /// The sender has not authenticated as a member. Its message can only stop a stale sole voter
    /// (consistency_check.hpp), or a new history that has not begun (succession.hpp).
    bool unauthenticated = false;
};
/// The election connection to a voter: `up` = true when there is one, false when dialling was refused or it broke.
struct ElectionLink {
    ServerId peer{};
    bool up = false;
};

/// A peer's report. If it arrived with a notification, this input comes first.
struct ReportReceived {
    ServerId from{};
    wire::MemberReport report;
};
/// The copy of an ALIVE, from the election link.
struct HeartbeatReceived {
    ServerId from{};
    std::string_view data;  // valid during the step
};
/// Learner: these sessions were touched, in the form of an answer to PING. Requires QuorumPeer::reports_touches().
struct ReportTouches {
    Bytes touches;
};
/// Leader: if this learner lags, tell it about these of its sessions, ahead of its backlog.
struct Revoke {
    LinkId link{};
    std::vector<wire::Revocation> revocations;
};

/// The digest of the tree after `zxid`.
struct DigestSample {
    Zxid zxid;
    std::uint64_t digest = 0;
};
/// Every kReportInterval: what this member compares with the reports of the others.
struct LocalDigests {
    std::vector<DigestSample> digests;  // ascending, up to the last state that is durable here
    bool corrupt = false;               // this member's files are corrupt
    wire::MemoryShares memory{};
};
inline constexpr Millis kReportInterval{500};

/// While clients are served: whether the state after `applied` has tenants. If not, their removal is durable.
struct TenantsApplied {
    Zxid applied;
    bool any = false;
};

using Input =
    std::variant<Logged, Inherited, Start, Tick, Submit, Confirm, StepDown, RotateKey, LogDurable, LogTruncated,
                 LogReportsDelayed, CheckpointStep, LogSpaceLow, HoldDeliveries, DiskFull, LogBegins, LogRead,
                 HardStateSaved, LinkOpened, DialFailed, LinkClosed, LinkActive, LinkDrained, Packet, SnapshotOpened,
                 SnapshotStreamed, SnapshotProgress, SnapshotInstalled, ElectionMessage, ElectionLink, ReportReceived,
                 LocalDigests, HeartbeatReceived, ReportTouches, Revoke, ArchiveRead, Invite, TenantsApplied>;

// --- outputs ---------------------------------------------------------------------------------------------------------

struct AppendToLog {
    Zxid zxid;
    Bytes txn;
};
/// Remove all records after `up_to`, durably. Answered by LogTruncated.
struct TruncateLog {
    Zxid up_to;
};
/// Read the records after `after`: at least one, and about `bytes_max` bytes in all. Answered by LogRead.
struct ReadLog {
    std::uint64_t tag = 0;
    Zxid after;
    std::size_t bytes_max = 0;
};
/// Answered by HardStateSaved.
struct SaveHardState {
    HardState state;
};
/// Apply this transaction: it is committed. In zxid order, without gaps. On a learner it may not be durable yet.
struct Deliver {
    Zxid zxid;
    Bytes txn;
};

/// Connect to the leader's quorum port. Answered by LinkOpened or DialFailed.
struct DialLeader {
    ServerId leader{};
};
/// For the next few seconds, keep an idle connection to this server's quorum port, for a later DialLeader. No answer.
struct KeepStandby {
    ServerId server{};
};
struct SendPacket {
    LinkId link{};
    wire::QuorumPacket packet;
};
/// Answer with LinkDrained when few of the bytes for this link still wait in memory.
struct AwaitDrained {
    LinkId link{};
};

struct CloseLink {
    LinkId link{};
    std::string reason;
};
/// Send a notification to each of these voters, with its report (QuorumPeer::peer_reports()). It replaces an earlier
/// one that could not be sent yet.
struct SendNotification {
    std::vector<ServerId> to;
    wire::Notification notification;
    bool unauthenticated = false;  // it answers such an ElectionMessage, and has no report
};

/// Send a report alone, if there is an election link on which nothing waits.
struct SendReport {
    ServerId to{};
};
/// Send the copy of an ALIVE, if there is an election link on which nothing waits.
struct SendHeartbeat {
    ServerId to{};
    Bytes data;
};
/// This member's data are unsafe to use. Stop it, and either restart it without them or leave it down.
struct DistrustData {
    enum class Cause : std::uint8_t { kStaleDirectory, kCorruption, kDigestMismatch } cause{};
    std::string why;
};

/// The payload of a SNAP packet whose snapshot is fuzzy: it was written while transactions were being applied, and is
/// consistent only with the transactions that follow up to NEWLEADER. ZooKeeper neither writes nor reads this payload,
/// so a learner treats every snapshot from a ZooKeeper leader as fuzzy.
inline constexpr std::string_view kFuzzySnapshot = "zabd fuzzy";

/// Leader: open a checkpoint for this learner. Answered by SnapshotOpened; then SNAP and StreamSnapshot follow.
struct OpenSnapshot {
    LinkId link{};
};
/// Leader: send the opened checkpoint, raw, after the SNAP packet. Answered by SnapshotStreamed.
struct StreamSnapshot {
    LinkId link{};
};
/// Learner: raw bytes of a snapshot follow on the link. Answered by SnapshotProgress.
struct ReceiveSnapshot {
    LinkId link{};
    Zxid zxid;
    bool fuzzy = false;  // it was written while transactions were being applied
};
/// Learner: replace log, checkpoint and state by the snapshot received. Answered by SnapshotInstalled.
struct InstallSnapshot {
    Zxid zxid;
};
/// Learner: discard the part of a snapshot that was received.
struct DropSnapshot {};

/// Learner: the leader's PING asks which sessions were active here. The core answers on the link, with this zxid.
struct AnswerPing {
    LinkId link{};
    Zxid zxid;
};
/// A packet for the core. From an up-to-date learner: REQUEST, REVALIDATE, PING. From the leader: REVALIDATE, SYNC, and
/// the PROPOSAL of an error that is in no history (learner/replication_receiver.cpp).
struct PacketForCore {
    LinkId link{};
    ServerId from{};
    wire::QuorumPacket packet;
};
/// Answers Confirm.
struct Confirmed {
    LinkId asker = LinkId::kNone;
    Zxid committed{};  // when the Confirm came. No client had seen a later transaction when the sync began
};

/// Learner: what our leader's core has passed to Revoke.
struct Revoked {
    std::vector<wire::Revocation> revocations;
};

enum class Role : std::uint8_t { kLooking, kLeading, kFollowing, kObserving };
/// `serving`: clients may be served in this role from here on. All that was committed before has been delivered.
struct RoleChanged {
    Role role = Role::kLooking;
    bool serving = false;
    ServerId leader{};            // if serving
    Epoch epoch = 0;              // if serving
    LinkId link = LinkId::kNone;  // learner: to the leader
    std::string reason{};         // kLooking: why the last role ended
    /// If serving, and this process has last served in an earlier epoch: QuorumPeer::confirmed_at() of that role.
    std::optional<Instant> confirmed_before{};
};
/// Leader: a learner has become up to date, or is gone.
struct LearnerChanged {
    LinkId link{};
    ServerId server{};
    bool up_to_date = false;
    bool zabd = false;
    Zxid committed_known{};  // if up to date: it knows that all up to here is committed. COMMITs follow for the rest
};
/// The committed or the proposed membership has changed: see QuorumPeer::members().
struct MembersChanged {};
/// Clients have not been served for a while. Repeated at growing intervals.
struct Unserved {
    std::string why;
};
/// A line for the operator's log.
struct Note {
    std::string text;
    bool warning = false;  // else information
};
/// A log line for an error on which the operator must act.
struct Alarm {
    std::string text;
};

using Output =
    std::variant<AppendToLog, TruncateLog, ReadLog, SaveHardState, Deliver, DialLeader, KeepStandby, SendPacket,
                 AwaitDrained, CloseLink, SendNotification, SendReport, SendHeartbeat, DistrustData, OpenSnapshot,
                 StreamSnapshot, ReceiveSnapshot, InstallSnapshot, DropSnapshot, AnswerPing, PacketForCore, Confirmed,
                 Revoked, RoleChanged, LearnerChanged, MembersChanged, Unserved, Note, Alarm>;
using Outputs = std::vector<Output>;

}  // namespace zabd::zab
