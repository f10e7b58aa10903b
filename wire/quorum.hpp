// Packets between a leader and its learners on the quorum port.
//
// Source    ZooKeeper's learner protocol, 3.5 and later (docs/internals/zab.md).
// Format    Packets have no length prefix (packet_splitter.hpp). After SNAP a raw snapshot follows
//           (snapshot_stream.hpp).
//
// zabd servers recognise each other by extension bytes after LearnerInfo and LeaderInfo. ZooKeeper servers ignore these
// bytes.
#pragma once

#include "base/bytes.hpp"
#include "base/hard_state.hpp"
#include "base/ids.hpp"
#include "wire/acl.hpp"
#include "wire/opcodes.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

enum class PacketType : std::int32_t {
    kRequest = 1,
    kProposal = 2,
    kAck = 3,
    kCommit = 4,
    kPing = 5,
    kRevalidate = 6,
    kSync = 7,
    kInform = 8,
    kCommitAndActivate = 9,
    kNewLeader = 10,
    kFollowerInfo = 11,
    kUpToDate = 12,
    kDiff = 13,
    kTrunc = 14,
    kSnap = 15,
    kObserverInfo = 16,
    kLeaderInfo = 17,
    kAckEpoch = 18,
    kInformAndActivate = 19,
    kAlive = 0x7a616264,        // between zabd servers: the sender is alive
    kMembers = 0x7a616265,      // to a zabd learner that reconfigures: the committed members, as text
    kCheckLine = 0x7a616266,    // to a learner that checks lines: the next members, as text. The zxid numbers the check
    kLineChecked = 0x7a616267,  // its answer, with that number: an objection, or nothing
};

struct QuorumPacket {
    PacketType type = PacketType::kPing;
    Zxid zxid{};
    Bytes data{};                                 // null and empty are different
    std::optional<std::vector<Id>> identities{};  // "authinfo": identities of the client that sent a REQUEST
};
void encode(std::string& out, const QuorumPacket& packet);
/// The data of COMMITANDACTIVATE and INFORMANDACTIVATE begin with the server that leads the new members.
inline constexpr std::size_t kDesignatedBytes = 8;
/// The transaction in PROPOSAL, INFORM or INFORMANDACTIVATE.
[[nodiscard]] std::string_view txn_in(const QuorumPacket& packet);

inline constexpr std::int32_t kQuorumProtocol = 0x10000;

/// All leaders that have served in these epochs have recorded attachments (attachment.hpp). 0: no such epochs are
/// known.
struct RecordedEpochs {
    Epoch first = 0;
    Epoch last = 0;
    friend bool operator==(const RecordedEpochs&, const RecordedEpochs&) = default;
};
void encode(std::string& out, const RecordedEpochs& epochs);
/// None, if the bytes are too few.
[[nodiscard]] RecordedEpochs decode_recorded_epochs(std::string_view bytes);

/// FOLLOWERINFO, OBSERVERINFO.
struct LearnerInfo {
    std::int64_t server = 0;
    std::int32_t protocol = kQuorumProtocol;
    std::int64_t config_version = 0;
    bool too_old = false;  // ZooKeeper before 3.5, or zabd before 0.6.0
    bool zabd = false;     // the sender is zabd: one ACK or COMMIT may cover several transactions
    // Only a zabd learner sends the rest, which describes that learner:
    bool no_history = false;  // its disk is empty or was corrupt: do not count it until it has synchronised
    bool mixed = false;       // it knows of a ZooKeeper server in the ensemble
    /// The learner's history begins with a snapshot that may contain uncommitted transactions. It cannot truncate
    /// these.
    bool provisional = false;
    bool intact = false;               // its disk has everything that it ever acknowledged, even if that is nothing
    std::uint64_t ensemble = 0;        // ensemble of its history. 0: it has no history, or does not know
    bool reconfigures = false;         // it supports reconfiguration
    bool multi_address = false;        // it accepts lines with several addresses
    std::uint8_t priority = 0;         // zabd.leaderPriority
    RecordedEpochs recorded{};         // up to the learner's current epoch
    HistoryId history{};               // none: it takes its leader's
    bool checks_lines = false;         // it answers CHECKLINE, and reads lines with secure ports
    std::optional<ServerId> leader{};  // whom it has dialled
    bool early_up_to_date = false;     // it wants UPTODATE before it has acknowledged NEWLEADER
    bool copied = false;               // with no_history: it has a file copy of a history
    bool copied_promise = false;       // its accepted epoch is that of a file copy
    bool checks_lines_early = false;   // it answers CHECKLINE before it is synchronised, too
    bool enforces_tenants = false;
};
/// LEADERINFO.
struct LeaderInfo {
    std::int32_t protocol = kQuorumProtocol;
    std::optional<ClusterSecret> secret;  // the key of session passwords. Present if the leader is zabd
    bool mixed = false;                   // zabd only: it knows of a ZooKeeper server in the ensemble
    bool forms_new = false;               // zabd only: nothing was ever logged in this ensemble
    bool withholds_secret = false;        // the leader is zabd, but omits the key because the link lacks TLS
    /// Up to the new epoch. If there are any, the leader also understands Revalidation::claim.
    RecordedEpochs recorded{};
    Lineage lineage{};                       // as the leader has stored it; sent only with the key
    Timelines timelines{};                   // up to that of the new epoch; only for a zabd learner
    std::chrono::seconds former_timeout{0};  // see HardState; sent only with the lineage
    bool enforces_tenants = false;           // zabd only
};
[[nodiscard]] Bytes encoded_info(const LearnerInfo& info);
[[nodiscard]] Bytes encoded_info(const LeaderInfo& info);
/// nullopt if the data are too short. A missing protocol version means 1, the oldest. Unknown extensions are ignored.
[[nodiscard]] std::optional<LearnerInfo> decode_learner_info(std::string_view data);
[[nodiscard]] std::optional<LeaderInfo> decode_leader_info(std::string_view data);

inline constexpr std::size_t kPacketHeadBytes = 16;  // type, zxid, and the length of the data
/// Whether a link that begins with these bytes is that of a ZooKeeper observer: OBSERVERINFO, without zabd's extension.
[[nodiscard]] bool begins_as_zookeeper_observer(std::string_view bytes);

/// The data of a REQUEST packet: a client's request that a learner forwards. `body` is a view into the data.
struct ForwardedRequest {
    SessionId session = SessionId::kNone;
    Xid xid = 0;
    OpCode op = OpCode::kNotification;
    std::string_view body;
};
[[nodiscard]] Bytes encoded_request(const ForwardedRequest& request);
[[nodiscard]] std::optional<ForwardedRequest> decode_request(std::string_view data);

/// An entry of an answer to PING.
struct SessionTouch {
    SessionId session = SessionId::kNone;
    std::int32_t timeout_ms = 0;
    static void fields(auto& self, auto&& visit) { visit(self.session, self.timeout_ms); }
};
/// Data of a REVALIDATE to the leader.
struct Revalidation {
    SessionTouch touch;
    /// What a learner asks for. Without it the session is attached to the learner in any case.
    struct Claim {
        bool resumes = false;  // it has an earlier connection: the leader confirms that, and attaches nothing
        Zxid since{};          // else: a client reconnects, and attachments elsewhere after this zxid may be newer
        static void fields(auto& self, auto&& visit) { visit(self.resumes, self.since); }
    };
    std::optional<Claim> claim{};
};
[[nodiscard]] Bytes encoded_revalidation(const Revalidation& revalidation);
[[nodiscard]] std::optional<Revalidation> decode_revalidation(std::string_view data);
/// Data of the leader's answer to REVALIDATE.
struct SessionValidity {
    SessionId session = SessionId::kNone;
    bool valid = false;
    static void fields(auto& self, auto&& visit) { visit(self.session, self.valid); }
};
/// Data of an answer to PING: a sequence of SessionTouch without a count. An incomplete one at the end is ignored.
[[nodiscard]] std::vector<SessionTouch> decode_touches(std::string_view data);

}  // namespace zabd::wire
