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
#include "wire/connect.hpp"
#include "wire/frame_writer.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using Clock = std::chrono::steady_clock;

constexpr const char* kSecretHeader = "x-zabd-session";
constexpr const char* kNotConfirmed = "this server did not confirm the session in time: try another member";

[[noreturn]] void fail_not_serving(std::string_view why) { throw RequestFailed{error_reply(503, "NotServing", why)}; }

int socket_to_core(server::Queries& queries, const Caller& caller) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) return -1;
    queries.ask([caller, socket = Descriptor(ends[0])](server::CommandContext& context) mutable {
        context.connect(caller, std::move(socket));
    });
    return ends[1];
}

std::string framed(const auto& record) {
    std::string frame;
    wire::FrameWriter writer(frame);
    wire::encode(writer.encoder(), record);
    writer.finish();
    return frame;
}

std::string handshake_of(const SessionSecret& secret) {
    wire::ConnectRequest handshake;
    handshake.timeout_ms = static_cast<std::int32_t>(secret.timeout.count());
    handshake.session = secret.session.id;
    handshake.password = std::string_view(secret.session.password.data(), secret.session.password.size());
    return framed(handshake);
}

/// Sends the handshake, and hangs up. A learner that catches up counts that as a ping (core/clients/handshakes.cpp).
void attempt_to_resume(server::Queries& queries, const Caller& caller, const SessionSecret& secret) {
    const Descriptor socket(socket_to_core(queries, caller));
    const auto frame = handshake_of(secret);
    if (socket.get() >= 0) ::send(socket.get(), frame.data(), frame.size(), MSG_NOSIGNAL);
}

/// Sends the handshake and closeSession in one write. A client would wait for the connect reply in between, and by then
/// a quick owner has taken its session back. Returns that reply, if there was one, once the server has disconnected.
asio::awaitable<std::optional<wire::ConnectReply>> resume_and_close(server::Queries& queries, const Caller& caller,
                                                                    SessionSecret secret) {
    const auto frames = handshake_of(secret) + framed(wire::RequestHeader{1, wire::OpCode::kCloseSession});

    const auto executor = co_await asio::this_coro::executor;
    const int descriptor = socket_to_core(queries, caller);
    if (descriptor < 0) co_return std::nullopt;
    using Local = asio::local::stream_protocol;
    const auto socket = std::make_shared<Local::socket>(executor, Local(), descriptor);
    asio::steady_timer limit(executor, CallerSessions::kOperationMax);
    limit.async_wait([socket](const boost::system::error_code&) { socket->close(); });

    std::string received;
    co_await asio::async_write(*socket, asio::buffer(frames), kAsValue);
    co_await asio::async_read(*socket, asio::dynamic_buffer(received), kAsValue);
    co_return wire::decode_connect_reply(received.erase(0, wire::kFramePrefixBytes));
}

/// The server checks a new session's identities and tenant limits at its first request. That request should not be a
/// write, whose outcome would be unknown if the server then closed the connection.
void require_admitted(const std::error_code& first_result) {
    if (first_result == client::Errc::kSessionClosedRequireAuth || first_result == client::Errc::kAuthFailed)
        throw RequestFailed{error_reply(wire::ErrorCode::kSessionClosedRequireAuth, "")};
    if (first_result)
        fail_not_serving("the server did not admit the session: it has lost its quorum, or a limit is reached");
}

/// Member order matters: the client is destroyed before the slot is released.
struct Attachment {
    std::shared_ptr<void> slot;
    CallerClient client;
};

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

struct CallerSessions::Slots {
    /// The address is empty unless a session is being opened.
    std::set<std::pair<SessionId, std::string>> taken;
    std::multiset<std::string> without_permit;  // the callers' addresses
    // Cancelled when a slot is released; also expires periodically, so that waiters check their deadlines.
    asio::steady_timer freed;
};

CallerSessions::CallerSessions(asio::io_context& io, const config::Config& config, server::Queries& queries,
                               http::Capacity& capacity, const ReadGate& gate)
    : config_(config),
      queries_(queries),
      executor_(io.get_executor()),
      capacity_(capacity),
      gate_(gate),
      idle_timer_(io),
      slots_(std::make_shared<Slots>(Slots{.taken = {}, .without_permit = {}, .freed = asio::steady_timer(io)})),
      opened_(config, queries) {
    close_idle_later();
}

void CallerSessions::stop() {
    idle_timer_.cancel();
    shared_.clear();
}

/// Fails fast without a quorum. The client would notice only after its timeout. Returns whether the disk has space.
asio::awaitable<bool> CallerSessions::require_serving() const {
    auto query = [](server::QueryContext& context) { return context.core().inspect().status(); };
    auto status = co_await ask(queries_, query);
    if (!status.serving) fail_not_serving("this server has no quorum: try another member");
    co_return status.has_space_for_writes;
}

CallerClient CallerSessions::connect(const Caller& caller, client::Options options) const {
    options.operation_timeout = kOperationMax;
    options.connect_timeout = kOperationMax / 2;
    options.backoff_max = client::Millis{500};
    options.request_bytes_max = config_.net.frame_bytes_max;
    options.open_socket = [&queries = queries_, caller] { return socket_to_core(queries, caller); };
    return std::make_shared<client::Client>(executor_, "localhost", options);
}

// --- shared sessions -------------------------------------------------------------------------------------------------

asio::awaitable<CallerClient> CallerSessions::shared(const Caller& caller) {
    bool has_space = true;
    if (!shared_.contains(caller.identities) || !gate_.has_quorum()) has_space = co_await require_serving();
    if (!shared_.contains(caller.identities)) {
        // On a full disk, keep the space reserved for sessions for clients that can still read.
        if (!has_space) throw RequestFailed{error_reply(wire::ErrorCode::kSystemError, "")};
        make_room_for_shared();
        shared_.emplace(caller.identities, std::make_shared<Shared>(Shared{connect(caller, {})}));
    }
    const auto session = shared_.at(caller.identities);
    session->used = Clock::now();
    auto client = session->client;
    if (session->admitted) co_return client;
    const auto [error] = co_await client->sync("/", kAsValue);
    if (error) std::erase_if(shared_, [&](const auto& entry) { return entry.second == session; });
    require_admitted(error);
    session->admitted = true;
    co_return client;
}

/// More than the waiting locks of the port's own share, because each of those holds a shared session.
std::size_t CallerSessions::shared_own() const { return capacity_.share().connections * 5 / 8; }

void CallerSessions::make_room_for_shared() {
    if (shared_.size() < shared_own() + shared_permits_.size()) return;
    if (auto permit = capacity_.try_acquire(http::Capacity::Use::kSession))
        return shared_permits_.push_back(std::move(permit));
    const auto need = [](const auto& entry) { return std::pair(entry.second->client.use_count(), entry.second->used); };
    const auto spare = std::ranges::min_element(shared_, {}, need);
    if (spare->second->client.use_count() > 1) fail_not_serving("too many different callers write at once: try again");
    shared_.erase(spare);
}

void CallerSessions::close_idle_later() {
    idle_timer_.expires_after(kIdleMax / 6);
    idle_timer_.async_wait([this](const boost::system::error_code& cancelled) {
        if (cancelled) return;
        std::erase_if(shared_, [](const auto& entry) {
            return entry.second->client.use_count() == 1 && Clock::now() - entry.second->used >= kIdleMax;
        });
        shared_permits_.resize(shared_.size() - std::min(shared_.size(), shared_own()));
        close_idle_later();
    });
}

asio::awaitable<CallerClient> CallerSessions::named_or_shared(const Call& call) {
    return names_session(call.request) ? attach(call) : shared(call.caller);
}

asio::awaitable<CallerClient> CallerSessions::shared_only(const Call& call) {
    if (names_session(call.request))
        throw BadRequest{"this write cannot be made in a session: leave out the header X-Zabd-Session"};
    return shared(call.caller);
}

// --- owned sessions --------------------------------------------------------------------------------------------------

asio::awaitable<CallerClient> CallerSessions::open(const Call& call, client::Millis timeout) {
    co_await require_serving();
    const auto slot = co_await acquire_slot(SessionId::kNone, call.caller.address);
    co_await opened_.require_room(call.caller.address);
    timeout = config_.core.sessions.negotiate(timeout);
    auto client = connect(call.caller, {.session_timeout = timeout, .renew_session = false});
    const auto [error] = co_await client->sync("/", kAsValue);
    require_admitted(error);
    opened_.add(client->session().id, call.caller.address);  // after session(), it outlives its client
    co_return client;
}

asio::awaitable<CallerClient> CallerSessions::attach(const Call& call) {
    const auto secret = require_session(call.request);
    try {
        co_await require_serving();
    } catch (const RequestFailed&) {
        attempt_to_resume(queries_, call.caller, secret);
        throw;
    }
    const auto attachment = std::make_shared<Attachment>();
    attachment->slot = co_await slot_to_resume(call, secret.session.id);
    attachment->client =
        connect(call.caller, {.session_timeout = secret.timeout, .session = secret.session, .renew_session = false});
    static_cast<void>(attachment->client->session());  // from now on its destructor leaves the session open
    const auto [error] = co_await attachment->client->connected(kOperationMax, kAsValue);
    if (error == client::Errc::kSessionExpired) throw RequestFailed{session_ended_reply()};
    if (error) fail_not_serving(kNotConfirmed);
    co_return CallerClient(attachment, attachment->client.get());
}

/// The owner's reconnect may cut our connection: after our closeSession, which then takes effect a little later, or
/// while the leader revalidates the session for us. So check and retry.
asio::awaitable<bool> CallerSessions::close(const Call& call, SessionSecret secret) {
    constexpr client::Millis kPause{20};
    bool resumed = false;
    for (const auto deadline = Clock::now() + kOperationMax; Clock::now() < deadline;) {
        co_await require_serving();
        const auto slot = co_await slot_to_resume(call, secret.session.id);
        const auto reply = co_await resume_and_close(queries_, call.caller, secret);
        if (reply && reply->session == SessionId::kNone) co_return resumed;
        resumed = resumed || reply.has_value();
        const bool open = co_await is_open(secret.session.id);
        if (resumed && !open) co_return true;
        asio::steady_timer pause(executor_, kPause);
        co_await pause.async_wait(kAsValue);
    }
    if (!resumed) fail_not_serving(kNotConfirmed);
    throw RequestFailed{error_reply(504, "Timeout", "the session did not end in time: try again")};
}

asio::awaitable<std::shared_ptr<void>> CallerSessions::slot_to_resume(const Call& call, SessionId id) {
    auto slot = co_await acquire_slot(id, call.caller.address);
    // The caller may have retried at another member long ago, so this request may be stale.
    if (call.request.exchange->hung_up()) fail_not_serving("the caller has closed its connection; nothing was done");
    co_return slot;
}

asio::awaitable<std::shared_ptr<void>> CallerSessions::acquire_slot(SessionId id, std::string address) {
    const auto deadline = Clock::now() + kOperationMax;
    const std::pair key(id, id == SessionId::kNone ? address : "");
    auto& own = slots_->without_permit;
    http::Permit permit;
    const auto has_room = [&] {
        if (own.size() < kAttachedOwn && own.count(address) < kAttachedOwn / 2) return true;
        permit = capacity_.try_acquire(http::Capacity::Use::kSession);
        return permit != nullptr;
    };
    while (slots_->taken.contains(key) || !has_room()) {
        if (Clock::now() >= deadline) fail_not_serving("too many session requests are in flight: try again");
        if (slots_->freed.expiry() <= Clock::now()) slots_->freed.expires_after(kOperationMax / 10);
        co_await slots_->freed.async_wait(kAsValue);
    }
    slots_->taken.insert(key);
    const auto counted = permit ? own.end() : own.insert(address);
    co_return std::shared_ptr<void>(this, [weak = std::weak_ptr(slots_), key, permit, counted](void*) {
        const auto slots = weak.lock();
        if (!slots) return;
        slots->taken.erase(key);
        if (!permit) slots->without_permit.erase(counted);
        slots->freed.cancel();
    });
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
