// The state of one client connection.
#pragma once

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "core/clients/client_image.hpp"
#include "core/outputs.hpp"
#include "core/status.hpp"
#include "wire/acl.hpp"
#include "wire/error_codes.hpp"
#include "wire/opcodes.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace zabd::core {

/// A request that is not answered yet. A client's requests wait in the order in which they arrived.
struct Waiting {
    enum class For : std::uint8_t {
        kWrite,    // until its transaction is applied
        kBarrier,  // a sync, or a read that must not be stale: until its group has passed (syncs.hpp)
        kTurn,     // until the requests before it are answered
        kRefusal,  // the same; then it is refused with `error`
    } what = For::kTurn;
    /// kWrite, kBarrier: the leader that was asked is lost, so the next leader has to be asked again.
    bool lost = false;
    std::uint8_t suspected = 0;  // kWrite: see LostWrites
    Xid xid = 0;
    wire::OpCode op = wire::OpCode::kNotification;
    wire::ErrorCode error = wire::ErrorCode::kOk;
    std::uint32_t bytes = 0;  // kWrite: of its frame. Else: of its answer, by estimate
    std::uint64_t group = 0;  // kBarrier: see Syncs. kWrite: see LostWrites
    Instant since{};
    std::string frame{};  // empty for a write on a standalone server, unless the audit log needs it
};

/// A frame that cannot be handled yet, for one of the reasons in pacing.hpp.
struct Held {
    Instant since{};
    std::string frame;
};

/// Events that a client has still to be sent: one of the lists of a Fanout (event_queues.hpp).
struct Fanout;
struct EventShare {
    std::shared_ptr<const Fanout> fanout;
    std::uint32_t first_link = 0;
};

struct Client {
    enum class Phase : std::uint8_t {
        kNew,         // waits for the connect request
        kOpening,     // its createSession is in flight
        kValidating,  // it reconnects to a session, and the leader is being asked whether that is open
        kOpen,
        kResuming,  // its session was open, and the leader has to confirm that it still is, and is ours
        kClosing,   // the connection is being closed; frames that still arrive are ignored
    };

    ConnectionId id = ConnectionId::kNone;
    Phase phase = Phase::kNew;
    bool paused = false;
    bool wants_new_session = false;  // and has not got it yet, so it has none to lose
    bool says_read_only = false;     // its connect request had a readOnly byte, so the reply has one too
    bool accepts_read_only = false;  // that byte was set
    bool greeted_read_only = false;  // the reply said that the session is read-only
    bool keyed_password = false;     // the reply had a password that ZooKeeper servers do not accept
    bool may_be_outdated = false;    // kNew: attachments may have gone unnoticed since it connected
    SessionId session = SessionId::kNone;
    Millis timeout{0};  // negotiated
    Instant heard{};    // its last frame
    /// Transactions up to this zxid belong to the session's earlier connections, not to this one.
    Zxid attached_at;
    std::vector<wire::Id> identities;
    bool dropped = false;  // a request was ignored, because the session's end had been proposed
    /// Of a SASL login. kChecking: the shell has a token, and later frames wait.
    enum class Login : std::uint8_t { kNone, kChecking, kChallenged } login = Login::kNone;
    Xid login_xid = 0;  // of the request with that token
    Ring<Waiting, 32> waiting;
    Ring<Held, 0> held;
    std::uint32_t lost = 0;       // how many of `waiting` are lost
    std::uint32_t barriers = 0;   // how many of `waiting` are barriers
    std::size_t frame_bytes = 0;  // of the frames in `waiting` and `held`
    Ring<EventShare, 4> events;   // oldest first

    // For Pacing.
    std::size_t unsent_bytes = 0;    // given to the shell, and not reported as sent
    std::size_t promised_bytes = 0;  // of the answers to the reads in `waiting`
    std::size_t held_bytes = 0;
    std::uint32_t write_bytes_max = 0;  // of the largest write since `waiting` was last empty
    bool awaits_sent = false;           // an AwaitSent is not answered yet
    bool in_turns = false;
    std::uint64_t turn_finish = 0;  // see Turns

    ConnectionStatus status;  // what the four-letter word cons prints; updated with each request

    [[nodiscard]] std::size_t queued() const { return waiting.size() + held.size(); }
    /// The first `max` identities without their secrets, such as "sasl:bob".
    [[nodiscard]] std::vector<std::string> identity_names(std::size_t max) const;
    [[nodiscard]] LimitHit hit(Limit limit, std::string_view detail = {}) const {
        return {limit, session, status.address, std::string(detail)};
    }

    /// For another process, without the watches. nullopt: a request, an event or a login is under way, or the session
    /// is not open for writes.
    [[nodiscard]] std::optional<ClientImage> image() const;
    /// This new connection goes on from the image of another process. The caller adds the watches.
    void adopt(const ClientImage& from);
};

using Clients = std::unordered_map<ConnectionId, Client>;

}  // namespace zabd::core
