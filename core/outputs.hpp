// The outputs of a core, in four groups: clients, storage, peers and the operator. The shells execute them in order.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/limit.hpp"
#include "base/state_images.hpp"
#include "base/time.hpp"
#include "core/groups.hpp"
#include "core/inspect/tree_query.hpp"
#include "core/status.hpp"
#include "wire/acl.hpp"
#include "wire/error_codes.hpp"
#include "wire/opcodes.hpp"
#include "zab/events.hpp"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace zabd::core {

// --- clients ---------------------------------------------------------------------------------------------------------

/// Comes once for each Lookup.
struct LookupAnswered {
    ConnectionId connection;
    std::shared_ptr<TreeAnswer> answer;  // not inline, which would make every output larger
};
/// Comes once for each ReadBarrier, in their order.
struct ReadBarrierEnded {
    bool passed = false;
};
/// Whole frames with their prefixes. Several clients may share one range.
struct SendToClient {
    ConnectionId connection;
    std::size_t begin = 0;
    std::size_t size = 0;
};
/// Closes the connection once its earlier output is written. ClientClosed follows.
struct CloseClient {
    ConnectionId connection;
};
/// Backpressure: stops or resumes reading from the client.
struct PauseClient {
    ConnectionId connection;
    bool paused = true;
};
/// Answered by SentToClient, as soon as the socket has taken bytes that were not reported yet.
struct AwaitSent {
    ConnectionId connection;
};
/// The next token of the connection's SASL login. Answered by SaslTokenChecked, at any later time.
struct CheckSaslToken {
    ConnectionId connection;
    std::string address;  // of the client
    std::string token;
};

using ClientOutputs =
    TypeGroup<SendToClient, CloseClient, PauseClient, AwaitSent, CheckSaslToken, LookupAnswered, ReadBarrierEnded>;

// --- storage ---------------------------------------------------------------------------------------------------------

/// What changed since the last PutCheckpoint. Comes with the first TimeIs after Options::image_interval, or with
/// FlushImages, but never before the log has these changes.
struct PutCheckpoint {
    StateImages images;
};

/// From our leader: a part of a new checkpoint, which is built beside the one in use. `begins`: the first part, which
/// replaces all that was put before.
struct PutInstall {
    bool begins = false;
    StateImages images;
};
/// The new checkpoint is complete up to `zxid`: it takes the place of checkpoint and log, atomically and durably.
/// Answered by SnapshotInstalled. Records appended from here on follow it.
struct FinishInstall {
    Zxid zxid;
};
/// The parts put so far are not needed.
struct DropInstall {};

using zab::AppendToLog;
using zab::DistrustData;
using zab::ReadLog;
using zab::SaveHardState;
using zab::TruncateLog;

using StorageOutputs = TypeGroup<AppendToLog, TruncateLog, ReadLog, SaveHardState, PutCheckpoint, PutInstall,
                                 FinishInstall, DropInstall, DistrustData>;

// --- peers -----------------------------------------------------------------------------------------------------------

struct SendToPeer {
    LinkId link{};
    std::size_t begin = 0;
    std::size_t size = 0;
};
/// A message of the election to that voter. Replaces one that has not been sent yet; dials if there is no election
/// link.
struct SendElection {
    ServerId to{};
    std::size_t begin = 0;
    std::size_t size = 0;
    bool if_idle = false;   // instead: only if there is a link on which nothing waits
    bool stranger = false;  // it answers such an ElectionFrame, and is sent only on that link
};
/// Another server has answered at this peer's address. Close the election link, and avoid that address for a while.
struct WrongPeer {
    ServerId dialled{};
    ServerId reached{};
};
/// Asks whether this server could serve with its line among these members. Answered by LineChecked, at any later time.
struct CheckLine {
    LinkId link{};  // to the leader that asks; kNone: this server leads
    std::uint64_t number = 0;
    std::string members;
};

using zab::AwaitDrained;
using zab::CloseLink;
using zab::DialLeader;
using zab::KeepStandby;
using zab::MembersChanged;

// To a learner: OpenSnapshot takes a view of the newest checkpoint and holds it until it is streamed or the link is
// gone. StreamSnapshot puts its content (wire/snapshot_stream.hpp) on the link, between what is sent before and after.
using zab::OpenSnapshot;
using zab::StreamSnapshot;

using PeerOutputs = TypeGroup<SendToPeer, AwaitDrained, SendElection, WrongPeer, CheckLine, CloseLink, DialLeader,
                              KeepStandby, MembersChanged, OpenSnapshot, StreamSnapshot>;

// --- the operator ----------------------------------------------------------------------------------------------------

struct ServerRole {
    ServerState state = ServerState::kLooking;  // a standalone server reports no role
    std::optional<ServerId> leader{};           // nullopt: it is looking, or read-only
    Epoch epoch = 0;                            // the leader's
};

/// Something that an operator may want to know, for the log.
struct Event {
    enum class Kind {
        kSessionExpired,
        kSessionRefused,  // it is not open. In this and the next seven `detail` is the client's address
        kPasswordRefused,
        kClientAhead,  // the client has seen `zxid`, which is newer than this server's last transaction
        kAuthenticationRefused,
        kTooManyLogins,
        kOtherEnsemble,   // the client expects an ensemble of another name
        kTracingRefused,  // see wire::kProtocolTracing
        kRequestTooLong,  // see Options::request_bytes_max
        /// Not a refusal. `detail` is the address of a client that has sent a password for a new session.
        kPasswordIgnored,
        kEpochAdvanced,
        kReaped,
        kRole,
        kPeer,
        kWarning,   // about other servers, or the lack of them
        kAlarm,     // the same, if writes may have been lost
        kUnserved,  // clients are not served. `detail` says why
        kSlowRequest,
        kReconfigRefused,    // `detail` says why
        kCredentialRefused,  // `detail` has the client's address, and why
        kAccessRefused,      // see access_refusal.hpp. May come for each request
        kPeerLacksFeature,   // `detail` says which server, and the effect. May come for each message or request
        kCompacted,          // the tree has freed memory, which can go back to the system
    } kind;
    SessionId session = SessionId::kNone;
    Zxid zxid;
    std::string detail;
    std::optional<ServerRole> role{};  // of kRole
};
/// A client has run into a limit. May come for each of its requests.
struct LimitHit {
    Limit limit{};
    SessionId session = SessionId::kNone;
    std::string address;   // of the client, without the port
    std::string detail{};  // text from outside: the name of a tenant's rule, or else the request's path, if any
};
/// A change that a client asked for, and its result: for the audit log, if Options::audit is set.
struct Audited {
    static constexpr std::size_t kUserBytesMax = 1024;  // one byte more shows that the user is cut

    WallTime time{};
    SessionId session = SessionId::kNone;
    std::string address{};  // of the client, without the port. Empty: the server acted by itself
    Bytes user{};  // with each address: the client's identities without secrets, as in "digest:ben,ip:10.0.0.7"
    wire::OpCode op = wire::OpCode::kNotification;
    std::string path{};  // empty: the operation has none
    wire::ErrorCode result = wire::ErrorCode::kOk;
    bool unknown = false;  // the client left before there was an answer: it may have happened or not
    Zxid zxid{};           // of its transaction. 0: there was none
};

using OperatorOutputs = TypeGroup<Event, LimitHit>;

using Output = VariantOf<ClientOutputs, StorageOutputs, PeerOutputs, OperatorOutputs>;

struct Outputs {
    std::vector<Output> items;
    std::string bytes;             // what is sent, as ranges refer to it
    std::vector<Audited> audited;  // apart from the items, where they would separate the replies to one client

    void clear() {
        items.clear();
        bytes.clear();
        audited.clear();
    }
};

}  // namespace zabd::core
