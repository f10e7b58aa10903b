#include "client/protocol.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "client/error.hpp"
#include "client/request_maker.hpp"
#include "wire/connect.hpp"
#include "wire/feed.hpp"
#include "wire/jute.hpp"
#include "wire/place_request.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd::client {
namespace {

using wire::OpCode;

// The xids that ZooKeeper's clients use for these requests.
constexpr Xid kXidAuth = -4;
constexpr Xid kXidSetWatches = -8;

std::error_code as_error(wire::ErrorCode code) {
    return code == wire::ErrorCode::kOk ? std::error_code() : std::error_code(static_cast<int>(code), category());
}

void append_framed(std::string& out, std::string_view frame) { wire::Encoder(out).put_counted(frame); }

std::optional<EventType> type_of(wire::EventType type) {
    switch (type) {
        case wire::EventType::kNodeCreated: return EventType::kCreated;
        case wire::EventType::kNodeDeleted: return EventType::kDeleted;
        case wire::EventType::kNodeDataChanged: return EventType::kDataChanged;
        case wire::EventType::kNodeChildrenChanged: return EventType::kChildrenChanged;
    }
    return std::nullopt;
}

std::int64_t feed_id_in(std::string_view request_body) {
    wire::Decoder in(request_body);
    wire::ReadRequest root;
    wire::SubtreeRequest request;
    wire::decode(in, root);
    wire::decode(in, request);
    return request.id;
}

}  // namespace

Protocol::Protocol(const Options& options, std::string chroot)
    : options_(options),
      splitter_(options_.reply_bytes_max),
      inheritance_(options_.request_bytes_max),
      session_(options_.session.value_or(Session())),
      heartbeat_(options_.session_timeout),
      router_(std::move(chroot)) {}

bool Protocol::terminated() const {
    return state_ == State::kClosed || state_ == State::kAuthFailed ||
           (state_ == State::kLost && !options_.renew_session);
}

Counters Protocol::counters() const {
    return {.sessions_lost = sessions_lost_.get(),
            .requests = requests_.get(),
            .answers = answers_.get(),
            .requests_repeated = repeated_.get(),
            .events = events_.get(),
            .bytes_sent = bytes_sent_.get(),
            .bytes_received = bytes_received_.get(),
            .identities = identities_added_.get()};
}

// --- requests --------------------------------------------------------------------------------------------------------

std::error_code Protocol::refusal(const Request& request) const {
    if (closing_ || state_ == State::kClosed) return Errc::kClosed;
    if (state_ == State::kAuthFailed) return auth_failure();
    if (terminated()) return Errc::kSessionExpired;
    if (request.error) return request.error;
    if (request.frame.size() > options_.request_bytes_max) return Errc::kRequestTooLarge;
    if (queue_.size() >= options_.requests_max || queue_.bytes() + request.frame.size() > options_.queued_bytes_max) {
        return Errc::kTooManyRequests;
    }
    return {};
}

Protocol::Number Protocol::submit(Request request, std::unique_ptr<Call> call, Instant now) {
    const auto deadline = now + (request.timeout > Millis(0) ? request.timeout : options_.operation_timeout);
    first_deadline_ = std::min(first_deadline_, deadline);
    requests_.add();
    if (request.inherits) inheritance_.tick(now);
    if (request.op != OpCode::kAuth) return queue_.submit(std::move(request), std::move(call), now, deadline);
    wire::InPlaceEncoder(request.frame.data()).put_int(kXidAuth);
    if (established()) queue_.add_unmatched(request.frame);
    const auto number = queue_.new_number();
    identities_.add(number, std::move(request.frame), std::move(call), deadline);
    identities_added_.add();
    router_.send_to_feeds({.type = kIdentityAdded});
    return number;
}

void Protocol::cancel(const std::vector<Number>& numbers, std::error_code error) {
    const auto requests = queue_.cancel(numbers, error);
    const auto identities = identities_.cancel(numbers);
    for (const auto& [call, outcome] : requests) call->finish(outcome, {});
    for (const auto& call : identities) call->finish(error, {});
}

void Protocol::close(std::unique_ptr<Call> call, Instant now) {
    ZABD_ASSERT(!closing_);
    closing_ = true;
    const auto waiting = take_waiting();
    queue_.abandon();
    if (established()) append_close(now);
    close_call_ = std::move(call);
    set_state(State::kClosed);
    for (const auto& each : waiting) each->finish(Errc::kClosed, {});
    if (phase_ != Phase::kDown) return;  // close_call_ completes when the server replies or the connection ends
    if (const auto closed = std::move(close_call_)) closed->finish({}, {});
}

void Protocol::append_close(Instant now) {
    ZABD_ASSERT(closing_);
    close_number_ = queue_.add_internal(frame_of(0, OpCode::kCloseSession), OpCode::kCloseSession, now);
}

/// Completes all waiting calls with this error.
void Protocol::fail_all(std::error_code error) {
    for (const auto& call : take_waiting()) call->finish(error, {});
}

Calls Protocol::take_waiting() {
    auto waiting = queue_.take_calls();
    for (auto& call : identities_.take_calls()) waiting.push_back(std::move(call));
    if (close_call_) waiting.push_back(std::move(close_call_));
    return waiting;
}

// --- watches ---------------------------------------------------------------------------------------------------------

void Protocol::drop_sink(EventSink& sink, Instant now) { remove_watches(router_.drop(sink), now); }

void Protocol::remove_watches(const EventRouter::Removals& removals, Instant now) {
    if (!established() || closing_) return;  // the next connection sets only the watches that are still in use
    for (const auto& [path, type] : removals) {
        // If another sink is just setting a watch of this path, the removal would remove that watch too. Then keep
        // both: an event without a receiver is better than a missing one.
        if (queue_.arms(path, router_)) continue;
        const auto frame = frame_of(0, OpCode::kRemoveWatches, wire::WatchesRequest{path, type});
        queue_.add_internal(frame, OpCode::kRemoveWatches, now);
    }
}

void Protocol::set_state(State state) {
    if (state_ == state || state_ == State::kClosed) return;
    state_ = state;
    router_.send_state(state);
}

// --- the connection --------------------------------------------------------------------------------------------------

void Protocol::connected(Instant now, Login login, std::string token) {
    ZABD_ASSERT(phase_ == Phase::kDown);
    ZABD_ASSERT(preface_.empty());
    phase_ = Phase::kHandshake;
    served_ = false;
    fault_ = nullptr;
    token_ = std::move(token);
    splitter_ = wire::FrameSplitter(options_.reply_bytes_max);
    login_.reset();
    if (login.exchange) login_.emplace(std::move(login));
    heartbeat_.connected(now);
    identities_.connected();
    replay_.connected();
    append_framed(preface_, session_.connect_request(options_));
}

void Protocol::disconnected(Instant now) {
    if (phase_ == Phase::kDown) return;
    phase_ = Phase::kDown;
    preface_.clear();
    credential_error_ = {};
    inheritance_ = AclInheritance(options_.request_bytes_max);
    const auto [lost, repeated] = queue_.rewind(options_.retry_reads);
    if (closing_) {
        if (const auto call = std::move(close_call_)) call->finish({}, {});
        return;
    }
    repeated_.add(repeated);
    if (state_ == State::kConnected || state_ == State::kConnectedReadOnly) set_state(State::kSuspended);
    for (const auto& call : lost) call->finish(Errc::kConnectionLoss, {});
    tick(now);
}

void Protocol::handle_connect_reply(std::string_view frame, Instant now) {
    const auto reply = wire::decode_connect_reply(frame);
    if (!reply) {
        fault_ = "invalid reply to the connect request";
        return;
    }
    if (reply->timeout_ms <= 0 || reply->session == SessionId::kNone) return handle_expired_session();
    session_.granted(*reply, state_);
    heartbeat_.granted(Millis(reply->timeout_ms));
    if (!login_) return present_token(now);
    phase_ = Phase::kLoggingIn;
    append_framed(preface_, login_->first_frame());
}

void Protocol::handle_login_reply(std::string_view frame, Instant now) {
    ZABD_ASSERT(login_);
    const auto next = login_->handle_reply(frame);
    if (!next) return fail_authentication(next.error().where);
    next->has_value() ? append_framed(preface_, **next) : present_token(now);
}

/// Final, as in ZooKeeper's clients: requests that need an identity must not be sent without it.
void Protocol::fail_authentication(std::string why) {
    auth_error_ = std::move(why);
    fault_ = auth_error_.c_str();
    shut_out(Errc::kAuthFailed);
}

void Protocol::shut_out(std::error_code error) {
    ZABD_ASSERT(is_auth_failure(error));
    auth_failure_ = static_cast<Errc>(error.value());
    set_state(State::kAuthFailed);
    fail_all(error);
}

/// Requests wait for the reply, so that none is lost at a member that cannot judge the token yet, and closes.
void Protocol::present_token(Instant now) {
    if (token_.empty()) return begin_requests(now);
    phase_ = Phase::kPresentingToken;
    append_framed(preface_, frame_of(kXidAuth, OpCode::kAuth, wire::AuthRequest{0, "token", token_}));
}

void Protocol::handle_token_reply(std::string_view frame, Instant now) {
    wire::Decoder in(frame);
    wire::ReplyHeader header;
    wire::decode(in, header);
    if (in.failed() || header.xid != kXidAuth) {
        fault_ = "invalid reply to the token";
    } else if (header.error == wire::ErrorCode::kOk) {
        begin_requests(now);
    } else if (!handle_reason(in.rest())) {
        note_refusal(Errc::kUnimplemented, "the server knows no tokens, which need zabd 0.7.0 or later");
    }
}

void Protocol::note_refusal(Errc error, std::string why) {
    credential_error_ = error;
    auth_error_ = std::move(why);
    fault_ = auth_error_.c_str();
}

bool Protocol::handle_reason(std::string_view body) {
    wire::Decoder in(body);
    std::string_view reason;
    wire::decode(in, reason);
    if (in.failed() || reason.empty()) return false;
    auto error = Errc::kAuthFailed;
    for (const auto known : {Errc::kTokenUnknown, Errc::kTokenExpired, Errc::kTokenRevoked, Errc::kCertificateRevoked})
        if (reason == make_error_code(known).message()) error = known;
    note_refusal(error, printable(reason));
    return true;
}

void Protocol::begin_requests(Instant now) {
    ZABD_ASSERT(phase_ != Phase::kDown && phase_ != Phase::kEstablished);
    phase_ = Phase::kEstablished;
    login_.reset();
    if (closing_) return append_close(now);
    identities_.append_frames(preface_);
    const auto rearmings = router_.rearming(session_.last_zxid(), kXidSetWatches);
    for (const auto& frame : rearmings) append_framed(preface_, frame);
    replay_.rearm(rearmings.size());
    set_state(session_.read_only() ? State::kConnectedReadOnly : State::kConnected);
}

/// The server has deleted the session with its ephemeral nodes and watches. Waiting reads go over to the next session.
void Protocol::handle_expired_session() {
    fault_ = "the session has expired";
    sessions_lost_.add();
    session_.expired();
    router_.forget_one_shots();
    const auto failed = queue_.expire(options_.renew_session);
    set_state(State::kLost);
    for (const auto& call : failed) call->finish(Errc::kNotSent, {});
    if (!options_.renew_session) fail_all(Errc::kSessionExpired);
}

void Protocol::start_afresh() {
    ZABD_ASSERT(phase_ == Phase::kDown);
    session_.forget_zxid();
    replay_ = {};
    handle_expired_session();
}

void Protocol::receive(std::string_view bytes, Instant now) {
    heartbeat_.received(now);
    bytes_received_.add(bytes.size());
    splitter_.feed(bytes);
    while (!fault_ && phase_ != Phase::kDown) {
        const auto frame = splitter_.next();
        if (!frame) break;
        switch (phase_) {
            case Phase::kHandshake: handle_connect_reply(*frame, now); break;
            case Phase::kLoggingIn: handle_login_reply(*frame, now); break;
            case Phase::kPresentingToken: handle_token_reply(*frame, now); break;
            default: handle_reply(*frame, now);
        }
    }
    if (splitter_.failed()) fault_ = "the server sent a reply larger than reply_bytes_max, or an invalid length";
    queue_.trim();
}

void Protocol::handle_reply(std::string_view frame, Instant now) {
    wire::Decoder in(frame);
    wire::ReplyHeader header;
    wire::decode(in, header);
    if (in.failed()) {
        fault_ = "invalid header of a reply";
        return;
    }
    served_ = true;
    switch (header.xid) {
        case wire::kXidWatchEvent: return handle_event(in.rest(), header.zxid);
        case wire::kXidFeed:
            // It counts like a reply, and comes after the events of all earlier transactions.
            session_.saw(header.zxid);
            events_.add();
            return router_.send_batch(in.rest());
        case wire::kXidPing: return heartbeat_.ping_answered();
        case kXidAuth: return handle_auth_reply(as_error(header.error), in.rest());
        case kXidSetWatches:
            // After the last of these replies, all events up to its zxid have arrived.
            if (replay_.rearmed() && header.error == wire::ErrorCode::kOk) session_.saw(header.zxid);
            return;
        case AclInheritance::kXid:
            if (header.zxid.value != kZxidUnknown.value) session_.saw(header.zxid);
            if (!inheritance_.handle_lookup(as_error(header.error), in.rest())) fault_ = "invalid reply to getACL";
            return;
        default: break;
    }
    if (queue_.drop_void_reply()) return;
    if (!queue_.expects(header.xid)) {
        fault_ = "the server replied to another request than the next one";
        return;
    }
    if (header.zxid.value != kZxidUnknown.value) session_.saw(header.zxid);
    std::optional reply = AclInheritance::Reply{as_error(header.error), in.rest()};
    if (queue_.first_inherits()) reply = inheritance_.handle_reply(queue_, *reply, now);
    if (!reply) return;
    const auto request = queue_.answer(reply->error);
    heartbeat_.answered(request.asked);
    finish(request, reply->body, now);
}

void Protocol::finish(const RequestQueue::Answered& request, std::string_view body, Instant now) {
    answers_.add();
    if (request.number == close_number_) {
        fault_ = "closed";
        if (const auto call = std::move(close_call_)) call->finish({}, {});
        return;
    }
    if (request.op == OpCode::kRemoveWatches && !request.error) {
        const auto removed = wire::decoded<wire::WatchesRequest>(request.body);
        ZABD_ASSERT(removed);  // we have encoded it
        router_.forget(removed->path, removed->type);
    }
    if (request.arming && request.arming->kind == WatchKind::kFeed) {
        router_.arm_feed(*request.arming, feed_id_in(request.body));
    } else if (request.arming && (request.arming->kind != WatchKind::kLock || wire::reply_waits(body))) {
        remove_watches(router_.arm(*request.arming, request.error), now);
    }
    if (request.call) request.call->finish(request.error, body);
}

void Protocol::handle_event(std::string_view body, Zxid zxid) {
    const auto event = wire::decoded<wire::WatcherEvent>(body);
    const auto type = event ? type_of(event->type) : std::nullopt;
    if (!event || !event->path.starts_with('/')) {
        fault_ = "invalid watch event";
        return;
    }
    if (wire::is_lock_event(event->type)) return handle_lock_event(*event, zxid);
    if (!type || replay_.is_duplicate(zxid) || closing_) return;
    events_.add();
    router_.send_event(*type, event->path, zxid);
}

/// It counts like a reply: a new holder must not move on to a server that has not seen its predecessor's writes. No event
/// is skipped by that, because this one is the last of its transaction. It is never replayed.
void Protocol::handle_lock_event(const wire::WatcherEvent& event, Zxid zxid) {
    if (closing_) return;
    session_.saw(zxid);
    events_.add();
    router_.send_event(event.type == wire::kLockGranted ? kLockGranted : kPlaceChanged, event.path, zxid);
}

/// A refusal with a reason also comes unasked, when a token or a certificate ends.
void Protocol::handle_auth_reply(std::error_code error, std::string_view body) {
    if (error && handle_reason(body)) return;
    const auto call = identities_.answer();
    if (!call) return;
    if (error) fail_authentication("the server refused the credentials");
    if (*call) (*call)->finish(error ? make_error_code(Errc::kAuthFailed) : error, {});
}

std::string_view Protocol::to_send() {
    if (!preface_.empty() || !established()) return preface_;
    if (closing_) return queue_.to_send();  // no request is left that could be sent again
    inheritance_.advance(queue_, preface_);
    return preface_.empty() ? inheritance_.sendable(queue_) : std::string_view(preface_);
}

void Protocol::sent(std::size_t bytes, Instant now) {
    if (bytes != 0) heartbeat_.sent(now);
    bytes_sent_.add(bytes);
    const auto of_preface = std::min(bytes, preface_.size());
    preface_.erase(0, of_preface);
    queue_.sent(bytes - of_preface);
}

void Protocol::ping(Instant now) {
    if (!established() || closing_ || heartbeat_.awaits_ping_reply()) return;
    const auto frame = frame_of(wire::kXidPing, OpCode::kPing);
    inheritance_.holds() ? append_framed(preface_, frame) : queue_.add_unmatched(frame);
    heartbeat_.pinged(now);
}

void Protocol::tick(Instant now) {
    if (established()) {
        if (heartbeat_.ping_due(now)) ping(now);
        if (heartbeat_.server_is_silent(now)) fault_ = "nothing received for two thirds of the session timeout";
    }
    if (now < first_deadline_) return;
    std::vector<Number> late;
    first_deadline_ = std::min(queue_.find_late(now, late), identities_.find_late(now, late));
    std::ranges::sort(late);
    cancel(late, Errc::kOperationTimeout);
}

Instant Protocol::next_wakeup() const {
    const auto deadline = queue_.size() != 0 || identities_.has_calls() ? first_deadline_ : Instant::max();
    if (!established()) return deadline;
    // While closing, tick() sends no ping. The ping's time would stay in the past, and the shell's timer would spin.
    return std::min(deadline, closing_ ? heartbeat_.silent_at() : heartbeat_.next_wakeup());
}

}  // namespace zabd::client
