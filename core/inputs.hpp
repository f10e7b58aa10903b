// The inputs of a core, in five groups: time, clients, storage, peers and the operator. Their views need to be valid
// only during the call of step().
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "core/clients/client_image.hpp"
#include "core/credential_use.hpp"
#include "core/groups.hpp"
#include "core/inspect/tree_query.hpp"
#include "zab/events.hpp"
#include "znode/credential.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string_view>
#include <variant>

namespace zabd::core {

// --- time ------------------------------------------------------------------------------------------------------------

/// The send buffers of all clients together.
struct SendBufferUse {
    std::size_t bytes = 0;
    std::size_t bytes_max = std::numeric_limits<std::size_t>::max();

    [[nodiscard]] std::size_t free_bytes() const { return bytes < bytes_max ? bytes_max - bytes : 0; }
};

/// First of every batch, and at least every 100 ms: a much longer gap counts as a pause of this process.
/// `monotonic` never goes back; `wall` may.
struct TimeIs {
    Now now;
    SendBufferUse send_buffers{};
};

/// How long the core has worked since the last TimeIs or TimeSpent. Only the Driver gives these two.
struct TimeSpent {
    std::chrono::nanoseconds time{};
};

/// Does a slice of the deferred work. Pass it while Core::has_work(), but only after all other inputs that wait.
struct RunDeferredWork {};

using TimeInputs = TypeGroup<TimeIs, TimeSpent, RunDeferredWork>;

// --- clients ---------------------------------------------------------------------------------------------------------

struct ClientOpened {
    ConnectionId connection;
    std::string_view address;  // without the port
    std::uint16_t port = 0;
    /// Of a client inside this process, which the shell has authenticated. Empty: it has only its address so far.
    std::span<const wire::Id> identities{};
    /// Of such a client too, except in a Lookup: the credential with which it is shut out. `token` is a fingerprint.
    std::string_view token{};
    const znode::PresentedCertificate* certificate = nullptr;
};
/// A client without a session that makes one read (clients/lookups.hpp). LookupAnswered ends it. No other input may
/// name its connection, except EndLookupWait.
struct Lookup {
    ClientOpened client;
    TreeQuery query;
    bool continues = false;  // it continues an earlier lookup, so it is never refused
};
/// See SubtreeQuery::waits. No effect if the lookup is answered already.
struct EndLookupWait {
    ConnectionId connection;
};
/// Answered by ReadBarrierEnded (ensemble/read_barriers.hpp).
struct ReadBarrier {};
/// The client has presented a certificate that this server trusts. Before the client's first frame, once for each
/// spelling of the subject. The first spelling is its name, and the others only match ACLs.
struct ClientCertificate {
    ConnectionId connection;
    std::string_view subject;                                  // "CN=app,O=Example"
    const znode::PresentedCertificate* certificate = nullptr;  // with the first spelling
};
struct ClientFrame {
    ConnectionId connection;
    std::string_view frame;  // without its length prefix
};
/// Answers CheckSaslToken.
struct SaslTokenChecked {
    ConnectionId connection;
    enum class Login : std::uint8_t { kContinue, kDone, kFailed } login = Login::kFailed;
    std::string_view token{};  // for the client
    std::string_view id{};     // kDone: who it is
};
/// Answers AwaitSent: the client's socket has taken so many bytes since the last such input.
struct SentToClient {
    ConnectionId connection;
    std::size_t bytes = 0;
};
/// The send buffers of all clients together are full, or no longer. Meanwhile each client has a smaller buffer, and
/// large replies wait.
struct SendBuffersFull {
    bool full = false;
};
/// A hot restart begins, or is called off. The new process can inherit only clients that have nothing queued in the
/// core. So rate limits and flow control are suspended meanwhile, and each client has a much larger send buffer.
struct HotRestarting {
    bool now = true;
};
/// The shell does not read the client's frame, because it has no memory for it yet. Comes several times a second.
struct ClientUnread {
    ConnectionId connection;
};
struct ClientClosed {
    ConnectionId connection;
};
/// A client from before a hot restart. It comes before the first TimeIs. The old process had applied the same
/// transactions as this one has now.
struct ClientInherited {
    ConnectionId connection;
    ClientImage image;
};

using ClientInputs =
    TypeGroup<ClientOpened, Lookup, EndLookupWait, ReadBarrier, ClientCertificate, ClientFrame, SaslTokenChecked,
              SentToClient, SendBuffersFull, HotRestarting, ClientUnread, ClientClosed, ClientInherited>;

// --- storage: disk and memory ----------------------------------------------------------------------------------------

/// A record of the transaction log after the checkpoint. At start, in log order, before any other input.
struct LogRecovered {
    Zxid zxid;
    Bytes txn;
};

inline constexpr std::uint64_t kUnlimitedSpace = std::numeric_limits<std::uint64_t>::max();
/// The log's disk is full: it has space for this many bytes of records after the durable ones, each record with
/// Options::log_overhead_bytes_max. The core refuses writes beyond that with SystemError, but keeps sessions going.
/// kUnlimitedSpace, which holds from the start: the disk is not full.
struct LogSpaceLeft {
    std::uint64_t bytes = kUnlimitedSpace;
    std::uint64_t segment_bytes = kUnlimitedSpace;  // of the file that has this space
    /// While the disk is not full: the space in files that exist already. Writes beyond it wait (log_space.hpp).
    std::uint64_t allocated_bytes = kUnlimitedSpace;
    bool has_next_segment = false;  // so the log cannot allocate more
};

/// The checkpoint or the audit log falls behind, or memory is short, and writes shall slow down (write_window.hpp).
struct Backpressure {
    int percent = 0;  // 0: none of them. 100: one is at its limit
};
/// Asks for the PutCheckpoint of all that is applied.
struct FlushImages {};

/// Whether a scrub of this server's files has found corruption.
struct FilesChecked {
    bool corrupt = false;
};

/// Free memory, as the shell has measured it. The defaults hold until the first one comes.
struct MemoryLeft {
    static constexpr std::uint64_t kUnlimited = std::uint64_t{1} << 62;
    std::uint64_t free_bytes = kUnlimited;
    std::uint64_t queue_bytes = kUnlimited;  // for each kind of queue, of all clients together
    std::uint64_t client_bytes = 128 << 10;  // of one client's waiting requests; the shell reads no more at once
};
/// Does a slice of a compaction (znode/compaction.hpp). Once begun, give it until Event::Kind::kCompacted comes.
struct Compact {
    std::size_t nodes = 1;
};

using zab::ArchiveRead;
using zab::CheckpointStep;
using zab::DiskFull;
using zab::HardStateSaved;
using zab::LogBegins;
using zab::LogDurable;
using zab::LogRead;
using zab::LogReportsDelayed;
using zab::LogTruncated;
using zab::SnapshotInstalled;

using StorageInputs = TypeGroup<LogRecovered, LogSpaceLeft, Backpressure, FlushImages, FilesChecked, MemoryLeft,
                                Compact, CheckpointStep, DiskFull, HardStateSaved, LogBegins, LogDurable, LogRead,
                                LogReportsDelayed, LogTruncated, SnapshotInstalled, ArchiveRead>;

// --- peers -----------------------------------------------------------------------------------------------------------

/// A connection on the quorum port: dialled by us, as DialLeader asked, or by a learner.
struct PeerOpened {
    LinkId link{};
    bool dialled = false;
    bool exposed = false;  // see zab::LinkOpened
};
struct PeerBytes {
    LinkId link{};
    std::string_view bytes;
};
struct PeerClosed {
    LinkId link{};
};
/// A message of the election from the voter at the other end of an election link.
struct ElectionFrame {
    ServerId from{};
    std::string_view payload;
    bool stranger = false;  // see zab::ElectionMessage
};
/// Answers CheckLine, with its link and number.
struct LineChecked {
    LinkId link{};
    std::uint64_t number = 0;
    std::string_view objection{};  // empty: none
};
/// Whether clients on other machines can connect without TLS. This member reports it to the others.
struct PlaintextPort {
    bool open = false;
};

using zab::DialFailed;
using zab::ElectionLink;
using zab::LinkDrained;
using zab::SnapshotOpened;
using zab::SnapshotStreamed;

/// Comes with the clients of a hot restart. Without it, a member cannot prove that their sessions are still its own.
using zab::Inherited;

using PeerInputs = TypeGroup<PeerOpened, PeerBytes, PeerClosed, ElectionFrame, LineChecked, PlaintextPort, DialFailed,
                             ElectionLink, LinkDrained, SnapshotOpened, SnapshotStreamed, Inherited>;

// --- the operator ----------------------------------------------------------------------------------------------------

/// As the four-letter words srst and crst do.
struct ResetStatistics {
    bool connections_only = false;
};

/// The tokens of this member's configuration, at the start and after each change.
struct FileTokensRead {
    const znode::FileTokens* tokens = nullptr;
};
/// A shell has accepted a credential, or remembers that from an earlier process.
struct CredentialUsed {
    std::string_view fingerprint;
    const CredentialUse* use = nullptr;
};

using zab::RotateKey;
using zab::StepDown;

using OperatorInputs = TypeGroup<ResetStatistics, FileTokensRead, CredentialUsed, RotateKey, StepDown>;

using Input = VariantOf<TimeInputs, ClientInputs, StorageInputs, PeerInputs, OperatorInputs>;

}  // namespace zabd::core
