// The interface of the checkers. Each one overrides the functions that it needs, and throws Violation when its
// invariant is broken.
//
// - Events come from three places. At the core: between a server's core and its network, in the order in which the core
//   works. At a server's disk and peers. At the clients: what they send and receive over links that delay and lose
//   data.
// - The model passed to a function stands at the zxid of the event: all transactions up to it have been applied, and
//   none after it.
// - Some checkers are made once for a world and get the events of all servers, others are made for each server and get
//   only its events. No two servers use the same connection number.
#pragma once

#include "base/time.hpp"
#include "tests/sim/history.hpp"
#include "tests/sim/images.hpp"
#include "tests/sim/model.hpp"
#include "tests/sim/stage.hpp"
#include "wire/connect.hpp"
#include "wire/election_packets.hpp"
#include "wire/quorum.hpp"
#include "wire/requests.hpp"
#include "wire/txns.hpp"
#include "zab/events.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::sim {

/// A client's request as the core got it.
struct Asked {
    Xid xid = 0;
    wire::OpCode op = wire::OpCode::kNotification;
    std::string body;
    Zxid zxid{};                       // of its transaction; 0: none yet
    std::optional<Outcome> outcome{};  // the model's result, once that transaction is applied
    bool may_be_refused = false;       // a core knew of a full disk when the request arrived
    std::uint64_t room_limits = 0;     // History::room_limits at that time
};

[[nodiscard]] bool expects_txn(wire::OpCode op);

struct Reply {
    ServerId server;
    ConnectionId connection;
    SessionId session;
    const Asked& asked;
    wire::ReplyHeader header;
    std::string_view body;
};

struct Greeting {
    ServerId server;
    ConnectionId connection;
    SessionId asked_for;  // kNone: a new session
    bool right_password;  // of the session asked for
    bool superseded;      // the key was rotated since that password was given
    /// The session asked for has ended in the state that the server has applied, even if the model is not there yet.
    bool over;
    wire::ConnectReply reply;
};

/// A transaction that a server has applied.
struct Committed {
    ServerId server;
    const History::Record& record;
    const Outcome& outcome;
    bool first = false;  // this server is the first to apply it
};

/// What would survive if the server lost power now.
struct DiskFacts {
    Zxid log_durable{};
    bool cut_pending = false;  // the log is being truncated
    HardState hard_state{};
    HardState hard_state_asked{};  // as the core last asked to save it; may be newer
};

/// The core has handled a batch of inputs.
struct BatchEnd {
    ServerId server;
    const core::Core& core;
    core::Status status;
    const DiskFacts& disk;
    const History& history;
    Now now;
    std::size_t unanswered = 0;  // requests that the core has not answered
    std::size_t connections = 0;
    std::size_t frames = 0;  // received in the batch
};

/// A server has recovered after a restart.
struct Recovery {
    ServerId server;
    const core::Core& core;
    const core::Options& options;
    const Images& checkpoint;  // that it has read
    const Images& state;       // the checkpoint with all later records of the log
    Zxid zxid;
    Now now;
    const DiskFacts& disk;
};

/// A request as its client sees it.
struct Sent {
    Xid xid = 0;
    wire::OpCode op = wire::OpCode::kNotification;
    std::string_view path{};
    bool watches = false;
    std::string_view body{};
};

using ClientId = std::size_t;

class Checker {
public:
    virtual ~Checker() = default;

    // --- at the core ---
    virtual void on_request(ServerId, ConnectionId, SessionId, const Asked&) {}
    /// The leader has expired the session. Its closeSession reaches the log later if a new epoch has to be saved first.
    virtual void on_expired(ServerId, SessionId) {}
    /// The transaction has entered the first log.
    virtual void on_proposed(const History::Record&) {}
    virtual void on_committed(const Committed&, const Model&) {}
    virtual void on_greeting(const Greeting&, const Model&) {}
    virtual void on_reply(const Reply&, const Model&) {}
    virtual void on_event(ConnectionId, Zxid, const wire::WatcherEvent&, const Asked* /*next to be answered*/,
                          const Model&) {}
    /// The core waits to hear that the connection's output has left, or no longer.
    virtual void on_awaits_sent(ConnectionId, bool) {}
    virtual void on_closed(ConnectionId) {}
    virtual void on_batch_end(const BatchEnd&, const Model&) {}
    /// The process stands still for a while. Its next batch ends after that.
    virtual void on_paused(ServerId) {}
    /// The process has ended. After a hot restart some of its connections go on.
    virtual void on_down(ServerId) {}
    virtual void on_recovery(const Recovery&, const Model&) {}
    /// A server other than zabd leads an established epoch.
    virtual void on_leads(ServerId, Epoch) {}

    // --- at the disk and the peers ---
    virtual void on_hard_state_saved(ServerId, const HardState&) {}
    virtual void on_packet_sent(ServerId, ServerId /*to*/, const wire::QuorumPacket&, const DiskFacts&) {}
    virtual void on_notification_sent(ServerId, const wire::Notification&) {}
    /// The record goes to the log. The timelines are those on the disk, and those that the core last asked to save.
    virtual void on_appended(ServerId, Zxid, const Timelines& /*stored*/, const Timelines& /*asked*/) {}
    /// When the core asks for it, and again in order with the packets that are sent.
    virtual void on_truncated(ServerId, Zxid) {}
    /// Another state has replaced the server's own.
    virtual void on_replaced(ServerId, Zxid) {}
    /// The server's disk is now empty or an older one.
    virtual void on_disk_lost(ServerId, bool /*empty*/) {}
    /// All faults have ended, and all servers serve.
    virtual void on_converged() {}

    // --- at the clients ---
    virtual void on_client_connected(ClientId, SessionId) {}
    virtual void on_client_sent(ClientId, const Sent&) {}
    virtual void on_client_reply(ClientId, const Sent&, const wire::ReplyHeader&, std::string_view /*body*/) {}
    /// `catching_up`: sent for setWatches, about changes while the client was away.
    virtual void on_client_event(ClientId, const wire::WatcherEvent&, bool /*catching_up*/) {}
    virtual void on_client_disconnected(ClientId) {}
    virtual void on_client_lost_session(ClientId) {}
    /// Nothing is under way any more: every client has received everything.
    virtual void on_quiet(const Model&) {}
};

/// It serves, or would if it were not partitioned.
[[nodiscard]] inline bool has_role(const core::Status& status) { return status.serving || status.partitioned; }

}  // namespace zabd::sim
