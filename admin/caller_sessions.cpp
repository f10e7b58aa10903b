#include "admin/caller_sessions.hpp"

#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/node_values.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "base/system/descriptor.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "core/inspect/inspect.hpp"
#include "recipes/attempts.hpp"
#include "wire/jute.hpp"

#include <boost/asio/io_context.hpp>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using Clock = std::chrono::steady_clock;

constexpr const char* kSecretHeader = "x-zabd-session";
constexpr const char* kNotConfirmed = "this server did not confirm the session in time: try another member";

[[noreturn]] void fail_not_serving(std::string_view why) { throw RequestFailed{error_reply(503, "NotServing", why)}; }

[[noreturn]] void fail_not_admitted() {
    fail_not_serving("the server did not admit the session: it has lost its quorum, or a limit is reached");
}

[[noreturn]] void fail_not_authenticated() {
    throw RequestFailed{error_reply(wire::ErrorCode::kSessionClosedRequireAuth, "")};
}

/// Whether the session of a kept client cannot move without this member knowing it. A learner would find out only by
/// the next write, whose caller could then not be told that it has failed.
bool decides_attachments(const core::Inspector& inspector) {
    const auto state = inspector.status().state;
    return state == core::ServerState::kStandalone || state == core::ServerState::kLeading;
}

/// A kept client would count against these limits, also between its requests.
bool limits_connected_sessions(const core::Inspector& inspector) {
    return std::ranges::any_of(inspector.limit_rules(), [](const auto& named) {
        const auto& rule = named.second;
        return rule.of != znode::LimitRule::Of::kSubtree && (rule.sessions || rule.ephemerals);
    });
}

int socket_to_core(server::Queries& queries, const Caller& caller, const std::shared_ptr<Attachments::Flags>& flags) {
    if (flags && !flags->in_use) {
        errno = ECONNREFUSED;
        return -1;
    }
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) return -1;
    queries.ask([caller, flags, socket = Descriptor(ends[0])](server::CommandContext& context) mutable {
        const auto inspector = context.core().inspect();
        if (flags) flags->may_be_kept = decides_attachments(inspector) && !limits_connected_sessions(inspector);
        context.connect(caller, std::move(socket));
    });
    return ends[1];
}

server::SessionCall call_in(const SessionSecret& secret, std::optional<wire::OpCode> request = std::nullopt) {
    return {secret.session.id, secret.session.password, secret.timeout, request};
}

SessionSecret secret_in(const wire::ConnectReply& reply) {
    return {{.id = reply.session, .password = reply.password}, client::Millis(reply.timeout_ms)};
}

void call_without_waiting(server::Queries& queries, const Caller& caller, const server::SessionCall& call) {
    queries.ask([caller, call](server::CommandContext& context) {
        context.call_session(caller, call, [](const server::SessionAnswer&) {});
    });
}

/// Two tokens or certificates can have the same identities, but end at different times.
std::string credentials_of(const Caller& caller) {
    std::string credentials;
    wire::Encoder out(credentials);
    out.put_counted(caller.certificate ? caller.certificate->key : caller.token);
    for (const auto& identity : caller.identities) {
        out.put_counted(identity.scheme);
        out.put_counted(identity.id);
    }
    return credentials;
}

/// A caller that has hung up may have retried at another member long ago. Its request must not take the session back.
asio::awaitable<void> await_grant(const Call& call, Ticket& ticket, Clock::time_point deadline) {
    auto& exchange = *call.request.exchange;
    if (!ticket.granted) ticket.on_grant = [&exchange] { exchange.wake(); };
    for (;;) {
        if (exchange.hung_up()) fail_not_serving("the caller has closed its connection; nothing was done");
        if (ticket.granted) co_return;
        if (Clock::now() >= deadline) fail_not_serving("too many session requests are in flight: try again");
        co_await exchange.wait_until(deadline);
    }
}

/// The server checks a new session's identities and tenant limits at its first request. That request should not be a
/// write, whose outcome would be unknown if the server then closed the connection.
void require_admitted(const std::error_code& first_result) {
    if (first_result == client::Errc::kSessionClosedRequireAuth || first_result == client::Errc::kAuthFailed)
        fail_not_authenticated();
    if (first_result) fail_not_admitted();
}

}  // namespace

std::optional<SessionSecret> SessionSecret::parse(std::string_view text) {
    const auto bytes = bytes_of(text, Format::kHex);
    if (!bytes) return std::nullopt;
    wire::Decoder in(*bytes);
    SessionSecret secret;
    secret.session.id = static_cast<SessionId>(in.get_long());
    secret.timeout = client::Millis(in.get_int());
    if (in.failed() || in.rest().size() != secret.session.password.size()) return std::nullopt;
    if (secret.session.id == SessionId::kNone || secret.timeout <= client::Millis(0)) return std::nullopt;
    std::ranges::copy(in.rest(), secret.session.password.begin());
    return secret;
}

std::string SessionSecret::text() const {
    std::string bytes;
    wire::Encoder out(bytes);
    out.put_long(static_cast<std::int64_t>(session.id));
    out.put_int(static_cast<std::int32_t>(timeout.count()));
    bytes.append(session.password.data(), session.password.size());
    return encode_value(bytes, Format::kHex, bytes.size()).value;
}

CallerSessions::CallerSessions(asio::io_context& io, const config::Config& config, server::Queries& queries,
                               http::Capacity& capacity, const ReadGate& gate)
    : config_(config),
      queries_(queries),
      executor_(io.get_executor()),
      capacity_(capacity),
      gate_(gate),
      idle_timer_(io),
      room_(std::make_shared<AttachmentRoom>(capacity.shared_from_this())),
      attachments_(std::make_shared<Attachments>(executor_, room_)),
      opened_(config, queries) {
    capacity_.on_shortage([this] {
        if (attachments_->drop_longest_idle()) return true;
        if (shared_permits_.empty() || !evict_shared()) return false;
        return_shared_permits();
        return true;
    });
    close_idle_later();
}

void CallerSessions::stop() {
    capacity_.on_shortage({});
    idle_timer_.cancel();
    attachments_->stop();
    shared_.clear();
}

/// Fails fast without a quorum. The client would notice only after its timeout. Returns whether the disk has space.
asio::awaitable<bool> CallerSessions::require_serving() const {
    auto query = [](server::QueryContext& context) { return context.core().inspect().status(); };
    auto status = co_await ask(queries_, query);
    if (!status.serving) fail_not_serving("this server has no quorum: try another member");
    co_return status.has_space_for_writes;
}

asio::awaitable<void> CallerSessions::require_serving(const Caller& caller, const SessionSecret& secret) const {
    try {
        co_await require_serving();
    } catch (const RequestFailed&) {
        call_without_waiting(queries_, caller, call_in(secret));  // see Handshakes::note_attempt()
        throw;
    }
}

CallerClient CallerSessions::connect(const Caller& caller, client::Options options,
                                     std::shared_ptr<Attachments::Flags> flags) const {
    options.operation_timeout = kOperationMax;
    options.connect_timeout = kOperationMax / 2;
    options.backoff_max = client::Millis{500};
    options.request_bytes_max = config_.net.frame_bytes_max;
    options.open_socket = [&queries = queries_, caller, flags = std::move(flags)] {
        return socket_to_core(queries, caller, flags);
    };
    return std::make_shared<client::Client>(executor_, "localhost", options);
}

// --- shared sessions -------------------------------------------------------------------------------------------------

asio::awaitable<CallerClient> CallerSessions::shared(const Caller& caller, Hold hold) {
    const auto key = credentials_of(caller);
    if (const auto kept = shared_.find(key);
        kept != shared_.end() && kept->second->client->state() == client::State::kAuthFailed)
        shared_.erase(kept);  // its token had left its file, and is back
    bool has_space = true;
    if (!shared_.contains(key) || !gate_.has_quorum()) has_space = co_await require_serving();
    if (!shared_.contains(key)) {
        // On a full disk, keep the space reserved for sessions for clients that can still read.
        if (!has_space) throw RequestFailed{error_reply(wire::ErrorCode::kSystemError, "")};
        make_room_for_shared(hold);
        shared_.emplace(key, std::make_shared<Shared>(Shared{connect(caller, {}, nullptr)}));
    }
    const auto session = shared_.at(key);
    session->used = Clock::now();
    auto client = session->client;
    if (session->admitted) co_return client;
    const auto [error] = co_await client->sync("/", kAsValue);
    if (const auto found = shared_.find(key); error && found != shared_.end() && found->second == session)
        shared_.erase(found);
    require_admitted(error);
    session->admitted = true;
    co_return client;
}

/// More than the waiting locks of the port's own share, because each of those holds a shared session.
std::size_t CallerSessions::shared_own() const { return capacity_.share().connections * 5 / 8; }
std::size_t CallerSessions::shared_for_writes() const { return shared_own() / 5; }

void CallerSessions::make_room_for_shared(Hold hold) {
    const auto left_to_writes = hold == Hold::kBriefly ? 0 : shared_for_writes();
    while (shared_.size() + left_to_writes >= shared_own() + shared_permits_.size()) {
        if (auto permit = capacity_.try_acquire(http::Capacity::Use::kSession)) {
            shared_permits_.push_back(std::move(permit));
        } else if (!evict_shared()) {
            fail_not_serving("too many different callers write or wait for locks at once: try again");
        }
    }
}

bool CallerSessions::evict_shared() {
    std::vector<decltype(shared_)::iterator> idle;
    for (auto entry = shared_.begin(); entry != shared_.end(); ++entry)
        if (entry->second->client.use_count() == 1) idle.push_back(entry);
    if (idle.empty()) return false;
    const auto middle = idle.begin() + (std::ssize(idle) - 1) / 2;
    std::ranges::nth_element(idle, middle, {}, [](const auto& entry) { return entry->second->used; });
    std::for_each(idle.begin(), middle + 1, [this](const auto& entry) { shared_.erase(entry); });
    return true;
}

void CallerSessions::return_shared_permits() {
    const auto wanted = shared_.size() + shared_for_writes();
    shared_permits_.resize(std::min(shared_permits_.size(), wanted - std::min(wanted, shared_own())));
}

void CallerSessions::close_idle_later() {
    idle_timer_.expires_after(kIdleMax / 6);
    idle_timer_.async_wait([this](const boost::system::error_code& cancelled) {
        if (cancelled) return;
        std::erase_if(shared_, [](const auto& entry) {
            return entry.second->client.use_count() == 1 && Clock::now() - entry.second->used >= kIdleMax;
        });
        return_shared_permits();
        close_idle_later();
    });
}

asio::awaitable<CallerClient> CallerSessions::named_or_shared(const Call& call) {
    return names_session(call.request) ? attach_for(call, "") : shared(call.caller, Hold::kBriefly);
}

asio::awaitable<CallerClient> CallerSessions::shared_only(const Call& call) {
    if (names_session(call.request))
        throw BadRequest{"this write cannot be made in a session: leave out the header X-Zabd-Session"};
    return shared(call.caller, Hold::kBriefly);
}

// --- owned sessions --------------------------------------------------------------------------------------------------

asio::awaitable<server::SessionAnswer> CallerSessions::call_core(const Caller& caller, server::SessionCall call,
                                                                 Deadline deadline) const {
    server::SessionAnswer answer;
    for (client::Millis pause{10};; pause *= 2) {
        call.limit = std::chrono::ceil<client::Millis>(deadline - Clock::now());
        auto calling = begin_on_core(queries_, [&](server::CommandContext& context, Resume resume) {
            context.call_session(caller, call, [&answer, resume = std::move(resume)](const auto& given) mutable {
                answer = given;
                resume();
            });
        });
        co_await std::move(calling);
        if (answer.connected || Clock::now() + pause >= deadline) co_return answer;
        co_await gate_.refuse_revoked(call.session);
        co_await recipes::pause_for(pause);
    }
}

asio::awaitable<TicketPtr> CallerSessions::take_alone(const Call& call, SessionId session) {
    auto turn = turns_->enter({.session = session});
    co_await await_grant(call, *turn, Clock::now() + kQueuedMax);
    attachments_->drop(session);
    co_return turn;
}

asio::awaitable<SessionSecret> CallerSessions::open(const Call& call, client::Millis timeout) {
    const auto& caller = call.caller;
    if (!gate_.has_quorum()) co_await require_serving();
    auto place = co_await opened_.reserve(caller.address);
    // Any read would do: it is checked, and it counts for rate limits.
    const server::SessionCall opening{.timeout = config_.core.sessions.negotiate(timeout),
                                      .request = wire::OpCode::kWhoAmI};
    const auto answer = co_await call_core(caller, opening, Clock::now() + kOperationMax);
    if (!answer.connected || answer.connected->session == SessionId::kNone) fail_not_admitted();
    const auto secret = secret_in(*answer.connected);
    opened_.add(secret.session.id, caller.address, std::move(place));
    if (answer.result == wire::ErrorCode::kOk) co_return secret;
    auto closing = call_in(secret, wire::OpCode::kCloseSession);
    closing.limit = kOperationMax;
    call_without_waiting(queries_, caller, closing);
    if (answer.result == wire::ErrorCode::kSessionClosedRequireAuth) fail_not_authenticated();
    fail_not_admitted();
}

asio::awaitable<SessionSecret> CallerSessions::renew(const Call& call) {
    const auto secret = require_session(call.request);
    if (!gate_.has_quorum()) co_await require_serving(call.caller, secret);
    const auto turn = co_await take_alone(call, secret.session.id);
    const auto renewal = call_in(secret);
    const auto answer = co_await call_core(call.caller, renewal, Clock::now() + kOperationMax);
    if (!answer.connected) fail_not_serving(kNotConfirmed);
    if (answer.connected->session == SessionId::kNone) throw RequestFailed{session_ended_reply()};
    co_return secret_in(*answer.connected);
}

/// The owner's reconnect may cut our connection: after our closeSession, which then takes effect a little later, or
/// while the leader revalidates the session for us. So check and retry.
asio::awaitable<bool> CallerSessions::close(const Call& call, SessionSecret secret) {
    constexpr client::Millis kPause{20};
    if (!gate_.has_quorum()) co_await require_serving();
    const auto turn = co_await take_alone(call, secret.session.id);
    const auto closing = call_in(secret, wire::OpCode::kCloseSession);
    bool resumed = false;
    for (const auto deadline = Clock::now() + kOperationMax; Clock::now() < deadline;) {
        const auto answer = co_await call_core(call.caller, closing, deadline);
        if (!answer.connected) break;
        if (answer.connected->session == SessionId::kNone) co_return resumed;
        if (answer.result == wire::ErrorCode::kOk) co_return true;
        resumed = true;
        const bool open = co_await is_open(secret.session.id);
        if (!open) co_return true;
        co_await recipes::pause_for(kPause);
    }
    if (!resumed) fail_not_serving(kNotConfirmed);
    throw RequestFailed{error_reply(504, "Timeout", "the session did not end in time: try again")};
}

asio::awaitable<CallerClient> CallerSessions::attach(const Call& call) { return attach_for(call, "/" + call.rest); }

asio::awaitable<CallerClient> CallerSessions::attach_for(const Call& call, std::string lock) {
    const auto secret = require_session(call.request);
    const SessionTurns::Wish wish{secret.session.id, secret.text() + credentials_of(call.caller), std::move(lock)};
    const auto deadline = Clock::now() + kQueuedMax;
    CallerClient owner;
    for (TicketPtr place; !owner;) {
        if (!gate_.has_quorum()) co_await require_serving(call.caller, secret);
        auto turn = turns_->enter(wish);
        co_await await_grant(call, *turn, deadline);
        owner = co_await join(wish, turn);
        if (owner) break;
        if (!place) place = room_->enter(call.caller.address);
        while (!place->granted)
            if (!attachments_->drop_longest_idle()) break;
        if (!place->granted) {
            turn.reset();  // the session's renewals need no room
            co_await await_grant(call, *place, deadline);
            continue;
        }
        const auto flags = std::make_shared<Attachments::Flags>();
        auto made = connect(
            call.caller, {.session_timeout = secret.timeout, .session = secret.session, .renew_session = false}, flags);
        static_cast<void>(made->session());  // from now on its destructor leaves the session open
        owner =
            attachments_->add(wish.session, {wish.credentials, std::exchange(place, {}), flags, std::move(made)}, turn);
    }
    if (owner->state() == client::State::kConnected) co_return owner;
    co_await gate_.refuse_revoked(wish.session);
    const auto [error] = co_await owner->connected(kOperationMax, kAsValue);
    if (error == client::Errc::kSessionExpired) throw RequestFailed{session_ended_reply()};
    if (error) fail_not_serving(kNotConfirmed);
    co_return owner;
}

/// A kept client may not have noticed yet that its session has moved.
asio::awaitable<CallerClient> CallerSessions::join(const SessionTurns::Wish& wish, const TicketPtr& turn) {
    if (config_.ensemble && attachments_->is_idle(wish.session)) {
        auto query = [id = wish.session](server::QueryContext& context) {
            const auto inspector = context.core().inspect();
            const auto session = inspector.session(id);
            return session && session->connection && decides_attachments(inspector);
        };
        const bool is_connected = co_await ask(queries_, query);
        if (!is_connected) attachments_->drop(wish.session);
    }
    co_return attachments_->join(wish.session, wish.credentials, turn);
}

asio::awaitable<bool> CallerSessions::is_open(SessionId id) const {
    return ask(queries_,
               [id](server::QueryContext& context) { return context.core().inspect().session(id).has_value(); });
}

bool names_session(const http::Request& request) { return request.headers.contains(kSecretHeader); }

SessionSecret require_session(const http::Request& request) {
    const auto secret = SessionSecret::parse(request.header(kSecretHeader));
    if (!secret) throw BadRequest{"this needs the header X-Zabd-Session with a secret from POST /api/v1/sessions"};
    return *secret;
}

http::Response session_ended_reply() {
    return error_reply(410, "SessionExpired",
                       "the session has ended, with its locks and ephemeral nodes, or the secret is wrong");
}

}  // namespace zabd::admin
