// One client connection: who the client is, and its queue in each stage (clients.hpp).
//
// The queues are kept here so that a request costs one look-up. Only its own stage can change a queue.
#pragma once

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "core/clients/client_image.hpp"
#include "core/clients/wide_xids.hpp"
#include "core/inspect/used_paths.hpp"
#include "core/outputs.hpp"
#include "core/status.hpp"
#include "wire/acl.hpp"
#include "wire/error_codes.hpp"
#include "wire/opcodes.hpp"
#include "znode/credential.hpp"
#include "znode/tenants.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace zabd::core {

/// A frame that was not admitted on arrival.
struct HeldFrame {
    Instant since{};
    std::string frame;
    bool ping = false;
};

/// A client's frames that wait for Admission, oldest first.
class HeldFrames {
public:
    [[nodiscard]] bool empty() const { return queue_.empty(); }
    [[nodiscard]] std::size_t size() const { return queue_.size(); }
    [[nodiscard]] const HeldFrame& front() const { return queue_.front(); }
    [[nodiscard]] bool has_ping() const { return pings_ != 0; }
    /// The shell does not read from the client.
    [[nodiscard]] bool paused() const { return paused_; }

private:
    friend class Admission;
    Ring<HeldFrame, 0> queue_;
    std::size_t bytes_ = 0;
    std::size_t excess_bytes_ = 0;  // its part of Admission::excess_bytes()
    std::uint32_t pings_ = 0;
    bool paused_ = false;
    bool awaits_credit_ = false;
    std::uint64_t credit_finish_ = 0;  // see FairQueue
};

/// One request.
struct PendingRequest {
    enum class For : std::uint8_t {
        kWrite,    // until its transaction is applied
        kBarrier,  // a sync, or a read that must not be stale: until its group has passed (syncs.hpp)
        kRead,     // until the requests before it are answered
        kRefusal,  // the same; then it is refused with `error`
    } what = For::kRead;
    /// kWrite, kBarrier: the leader that was asked is lost, so the next leader has to be asked again.
    bool lost = false;
    std::uint8_t suspected = 0;  // kWrite: see RequestOrder::drop_suspect()
    Xid xid = 0;
    wire::OpCode op = wire::OpCode::kNotification;
    wire::ErrorCode error = wire::ErrorCode::kOk;
    std::uint32_t bytes = 0;  // kWrite: of its frame. Else: its ReadSize
    std::uint64_t group = 0;  // kBarrier: see Syncs. kWrite: the number of its last submission
    Instant since{};
    std::string frame{};  // empty for a write on a standalone server, unless its reply or the audit log needs it

    [[nodiscard]] bool reads() const { return what == For::kRead || what == For::kBarrier; }
};

/// A client's requests that were admitted and are not answered yet, oldest first, and their sums.
/// Only RequestOrder changes them.
class PendingRequests {
public:
    [[nodiscard]] bool empty() const { return queue_.empty(); }
    [[nodiscard]] std::size_t size() const { return queue_.size(); }
    [[nodiscard]] const PendingRequest& front() const { return queue_.front(); }
    [[nodiscard]] auto begin() const { return queue_.begin(); }
    [[nodiscard]] auto end() const { return queue_.end(); }

    [[nodiscard]] bool has_lost() const { return lost_ != 0; }
    [[nodiscard]] bool has_barrier() const { return barriers_ != 0; }
    [[nodiscard]] std::size_t frame_bytes() const { return frame_bytes_; }
    /// Without those of writes, which the write window bounds.
    [[nodiscard]] std::size_t read_frame_bytes() const { return read_frame_bytes_; }
    /// The sum of ReadSize over the reads.
    [[nodiscard]] std::size_t promised_bytes() const { return promised_bytes_; }
    /// The same after the last write, and after the last write or from the last barrier on.
    [[nodiscard]] std::size_t promised_since_write() const { return std::min(promised_bytes_, since_write_); }
    [[nodiscard]] std::size_t promised_since_wait() const { return std::min(promised_bytes_, since_wait_); }
    /// Of the largest write since the queue was last empty.
    [[nodiscard]] std::size_t write_bytes_max() const { return write_bytes_max_; }

    void check_invariants() const {
        ZABD_ASSERT(!empty() || promised_bytes_ + frame_bytes_ == 0);
        ZABD_ASSERT(std::ranges::count(queue_, true, &PendingRequest::lost) == lost_);
        ZABD_ASSERT(std::ranges::count(queue_, PendingRequest::For::kBarrier, &PendingRequest::what) == barriers_);
    }

private:
    friend class RequestOrder;

    void push(PendingRequest&& waiting) {
        frame_bytes_ += waiting.frame.size();
        if (waiting.reads()) read_frame_bytes_ += waiting.frame.size();
        if (waiting.what == PendingRequest::For::kWrite) {
            write_bytes_max_ = std::max(write_bytes_max_, std::exchange(waiting.bytes, 0));
            since_write_ = since_wait_ = 0;
        } else if (waiting.what == PendingRequest::For::kBarrier) {
            ++barriers_;
            since_wait_ = 0;
        }
        promised_bytes_ += waiting.bytes;
        since_write_ += waiting.bytes;
        since_wait_ += waiting.bytes;
        queue_.push_back(std::move(waiting));
    }
    PendingRequest pop() {
        auto front = queue_.pop_front();
        frame_bytes_ -= front.frame.size();
        if (front.reads()) read_frame_bytes_ -= front.frame.size();
        promised_bytes_ -= front.bytes;
        if (front.lost) --lost_;
        if (front.what == PendingRequest::For::kBarrier) --barriers_;
        if (queue_.empty()) write_bytes_max_ = 0;
        return front;
    }
    void set_lost(PendingRequest& waiting, bool lost) {
        if (std::exchange(waiting.lost, lost) != lost) lost_ += lost ? 1 : -1;
    }

    Ring<PendingRequest, 32> queue_;
    std::int32_t lost_ = 0;
    std::int32_t barriers_ = 0;
    std::uint32_t write_bytes_max_ = 0;
    std::size_t frame_bytes_ = 0;
    std::size_t read_frame_bytes_ = 0;
    std::size_t promised_bytes_ = 0;
    std::size_t since_write_ = 0;  // this and the next include requests that are answered already
    std::size_t since_wait_ = 0;
};

/// Events that a client has still to be sent: one of the lists of a Fanout (event_queues.hpp).
struct Fanout;
struct EventList {
    std::shared_ptr<const Fanout> fanout;
    std::uint32_t first_link = 0;
};

/// A client's replies and watch events that are not written to its socket yet.
class Unsent {
public:
    [[nodiscard]] bool has_events() const { return !events_.empty(); }
    [[nodiscard]] const Fanout& oldest_events() const { return *events_.front().fanout; }
    /// An AwaitSent is not answered yet.
    [[nodiscard]] bool awaits_socket() const { return awaits_socket_; }

private:
    friend class Replies;
    friend class EventQueues;  // a part of Replies
    Ring<EventList, 4> events_;
    std::size_t bytes_ = 0;  // given to the shell, and not reported as sent
    bool awaits_socket_ = false;
};

/// A client's place in the Scheduler.
class TurnTicket {
public:
    [[nodiscard]] bool scheduled() const { return scheduled_; }

private:
    friend class Scheduler;
    bool scheduled_ = false;
    std::uint64_t finish_ = 0;  // see FairQueue
    std::uint64_t debt_ = 0;
    std::uint64_t recent_overrun_ = 0;  // the largest, fading with each time slice
};

/// The credentials that ClientCredentials watches for a connection.
struct Presented {
    std::vector<std::string> tokens;  // their fingerprints
    std::optional<znode::PresentedCertificate> certificate;
    std::string unchecked;  // the fingerprint of a token whose check waits for a sync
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
    bool wants_new_session = false;    // and has not got it yet, so it has none to lose
    bool has_read_only_flag = false;   // its connect request had a readOnly byte, so the reply has one too
    bool accepts_read_only = false;    // that byte was set
    bool connected_read_only = false;  // the reply said that the session is read-only
    bool keyed_password = false;       // the reply had a password that ZooKeeper servers do not accept
    bool expects_keeper = false;       // it has read one of the nodes of wire/keeper.hpp, as ClickHouse does first
    bool may_be_outdated = false;      // kNew: attachments may have gone unnoticed since it connected
    bool is_local = false;             // inside this process: an HTTP caller, who connects anew for each request
    bool only_reads = false;           // it has a reader's token
    SessionId session = SessionId::kNone;
    Millis timeout_requested{0};
    Millis timeout{0};  // negotiated
    Instant heard{};    // its last sign of life
    /// Transactions up to this zxid belong to the session's earlier connections, not to this one.
    Zxid attached_at;
    std::vector<wire::Id> identities;
    mutable znode::TenantGate gate;
    mutable UsedPaths used;    // only Loads changes it
    mutable Bytes audit_user;  // a cache of Audited::user. Set it to null when the identities change
    bool dropped = false;      // a request was ignored, because the session's end had been proposed
    /// kChecking: the shell has a SASL token, or a token waits for a sync. Later frames wait.
    enum class Login : std::uint8_t { kNone, kChecking, kChallenged } login = Login::kNone;
    Xid login_xid = 0;  // of the request with that token

    std::unique_ptr<Presented> presented;  // null if it has none
    std::unique_ptr<WideXids> wide_xids;   // null unless its connect request has asked for them
    std::unique_ptr<TreeQuery> lookup;     // all that this client asks for (lookups.hpp). It stays kNew meanwhile
    HeldFrames held;
    PendingRequests pending;
    Unsent unsent;
    Ring<std::int64_t, 4> due_feeds;  // ids of those that want a turn. Only Feeds changes it
    TurnTicket turn;

    ConnectionStatus status;  // what the four-letter word cons prints; updated with each request

    /// Makes `presented` if it is null.
    Presented& presentation() { return *(presented ? presented : presented = std::make_unique<Presented>()); }
    [[nodiscard]] std::size_t queued() const { return pending.size() + held.size(); }
    [[nodiscard]] bool wants_turn() const { return !held.empty() || unsent.has_events() || !due_feeds.empty(); }
    /// Whether the tenants allow it at this path. `permissions` are this client's.
    [[nodiscard]] bool is_admitted(const znode::Tenants& tenants, std::string_view path,
                                   znode::Permissions& permissions, std::int32_t wanted = wire::kRead) const {
        return tenants.empty() || gate.at(tenants, path, permissions).allows(wanted);
    }
    /// The first `max` identities without their secrets, such as "sasl:bob".
    [[nodiscard]] std::vector<std::string> identity_names(std::size_t max) const;
    [[nodiscard]] LimitHit hit(Limit limit, std::string_view detail = {}) const {
        return {limit, session, status.address, std::string(detail)};
    }

    /// The state for a hot restart, without the watches. nullopt: a request, an event or a login is under way, or the
    /// session is not open for writes.
    [[nodiscard]] std::optional<ClientImage> image() const;
    /// Restores this new connection from the old process's image. The caller adds the watches.
    void adopt(const ClientImage& from);
};

using ClientMap = std::unordered_map<ConnectionId, Client>;

}  // namespace zabd::core
