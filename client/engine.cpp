#include "client/engine.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "base/time.hpp"
#include "client/as_value.hpp"
#include "client/completion.hpp"
#include "client/error.hpp"
#include "client/four_letter_word.hpp"
#include "client/random_id.hpp"
#include "client/security.hpp"
#include "client/strand.hpp"

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <optional>
#include <tuple>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using boost::asio::ip::tcp;

constexpr std::size_t kInputBytes = 64 << 10;
constexpr Millis kCloseTimeout{1'000};
constexpr Millis kProbeTimeout{1'000};
constexpr Millis kProbePauseMax{60'000};
constexpr Millis kNearPatience{200};  // on top of the round trips

Instant now() { return instant_of(std::chrono::steady_clock::now()); }

/// Finds configuration errors, which are not retryable. It runs only at construction, because later a file may be
/// missing briefly during a certificate or key rotation.
std::optional<std::string> find_config_error(std::string_view connection_string, const Options& options,
                                             Channel& channel, TokenSource& token) {
    if (const auto parsed = ConnectionString::parse(connection_string); !parsed) return parsed.error().where;
    if (options.tls)
        if (const auto loaded = channel.load(*options.tls); !loaded) return "TLS: " + loaded.error().where;
    if (options.sasl)
        if (const auto usable = check(*options.sasl); !usable) return "SASL: " + usable.error().where;
    if (const auto loaded = token.load(); !loaded) return loaded.error().where;
    return std::nullopt;
}

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is installed, and strand_of() only copies
Engine::Engine(Executor executor, std::string_view connection_string, const Options& options)
    : executor_(strand_of(executor)),
      options_(options),
      default_acl_(options.default_acl.empty() ? nullptr : std::make_shared<AclList>(options.default_acl)),
      servers_(connection_string),
      target_(ConnectionString::parse(connection_string).value_or(ConnectionString())),
      protocol_(options, target_.chroot),
      rotation_(target_.hosts, options_, std::hash<std::string>{}(random_id())),
      report_(options_, rotation_),
      token_(options_),
      dialer_(executor_, options_, protocol_, report_),
      members_watch_(options.follow_members ? std::make_shared<MembersWatch>() : nullptr),
      timer_(executor_),
      quorum_timer_(executor_),
      close_timer_(executor_),
      move_timer_(executor_),
      near_timer_(executor_),
      input_(std::make_unique_for_overwrite<char[]>(kInputBytes)) {
    if (target_.tls && !options_.tls) options_.tls.emplace();
    if (const auto problem = find_config_error(connection_string, options_, dialer_.channel(), token_)) {
        config_error_ = Errc::kBadArguments;
        report_.misconfigured(*problem);
    }
}

Engine::~Engine() = default;

void Engine::start() {
    // The coroutine owns `release`, so drop_waiting() runs when the coroutine ends or is destroyed with its executor,
    // even if it never started.
    const std::shared_ptr<void> release(nullptr, [self = shared_from_this()](void*) { self->drop_waiting(); });
    asio::co_spawn(executor_, [this, release] { return keep_connected(); }, asio::detached);
}

void Engine::stop() {
    post([self = shared_from_this()] {
        if (self->protocol_.state() == State::kClosed) return;
        self->protocol_.close(nullptr, now());
        const bool keep = self->resumable_ != SessionId::kNone && self->resumable_ == self->protocol_.session().id;
        keep ? self->disconnect() : self->end_session();
    });
}

// --- the inbox -------------------------------------------------------------------------------------------------------

void Engine::post(Inbox::Task task) {
    if (!inbox_.add(std::move(task))) return;
    // A task may hold a handler that owns the Client, and so this engine. If the executor never runs the tasks, they
    // must be destroyed, or both would leak.
    const auto drop = [self = shared_from_this()] { const auto dropped = self->inbox_.take(); };
    asio::post(executor_, RunOrDrop([self = shared_from_this()] { self->run_tasks(); }, drop));
}

void Engine::run_tasks() {
    close_if_inherited();
    for (auto& task : inbox_.take()) task();
    after_input();
}

// --- calls of the client ---------------------------------------------------------------------------------------------

void Engine::submit(Request request, std::unique_ptr<Call> call, std::shared_ptr<Protocol::Number> number) {
    post([this, request = std::move(request), call = std::move(call), number = std::move(number)]() mutable {
        const auto refusal = config_error_ ? config_error_ : protocol_.refusal(request);
        if (refusal) return call->finish(refusal, {});
        const auto given = protocol_.submit(std::move(request), std::move(call), now());
        if (number) *number = given;
    });
}

void Engine::cancel(std::shared_ptr<Protocol::Number> number, std::error_code error) {
    post([this, number = std::move(number), error] { protocol_.cancel(*number, error); });
}

void Engine::close(Handler<> handler) {
    class Closed final : public Call {
    public:
        Closed(Handler<> handler, Executor executor) : handler_(std::move(handler)), executor_(std::move(executor)) {}
        void finish(std::error_code, std::string_view) override { complete(std::move(handler_), executor_, {}); }

    private:
        Handler<> handler_;
        Executor executor_;
    };
    post([this, handler = std::move(handler)]() mutable {
        auto call = std::make_unique<Closed>(std::move(handler), executor_);
        if (protocol_.state() == State::kClosed) return call->finish({}, {});
        protocol_.close(std::move(call), now());
        end_session();
    });
}

/// Called after Protocol::close(): waits for the server's reply, for kCloseTimeout at most.
void Engine::end_session() {
    move_ = Move::kNone;
    if (!dialer_.up()) return disconnect();
    close_timer_.expires_after(kCloseTimeout);
    close_timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
        if (!cancelled) self->disconnect();
    });
}

void Engine::close_if_inherited() {
    if (!owner_.inherited() || protocol_.state() == State::kClosed) return;
    if (owner_.succeeds()) {
        owner_.claim();
        if (protocol_.established()) disconnect();
        return;
    }
    protocol_.close(nullptr, now());
    disconnect();
}

void Engine::wait_connected(std::uint64_t number, Millis timeout, std::unique_ptr<Call> call) {
    const auto deadline = now() + limit_of(timeout);
    post([this, call = std::move(call), deadline, number]() mutable {
        waiters_.add(number, std::move(call), deadline);
    });
}

void Engine::cancel_waiter(std::uint64_t number) {
    post([this, number] { waiters_.cancel(number); });
}

Counters Engine::counters() const {
    auto counters = protocol_.counters();
    report_.add_counts(counters);
    return counters;
}

/// The order of the reads matters. A deadline is never taken for that of an earlier session, and a state never for that
/// of an earlier connection.
Standing Engine::standing() const {
    return {.deadline = std::chrono::steady_clock::time_point(protocol_.session_deadline().time_since_epoch()),
            .state = protocol_.state(),
            .session = protocol_.session_id(),
            .connection = report_.connections()};
}

std::error_code Engine::end_reason() const {
    if (protocol_.state() == State::kClosed) return Errc::kClosed;
    if (protocol_.state() == State::kAuthFailed) return protocol_.auth_failure();
    if (protocol_.terminated()) return Errc::kSessionExpired;
    return config_error_;
}

void Engine::finish_waiters() {
    const auto state = protocol_.state();
    const auto error = end_reason();
    const bool decided = error || state == State::kConnected || state == State::kConnectedReadOnly;
    waiters_.finish(decided ? std::optional(error) : std::nullopt, now());
}

std::shared_ptr<EventQueue> Engine::make_queue(std::size_t capacity) {
    auto queue = std::make_shared<EventQueue>(weak_from_this(), executor_, capacity);
    const auto add = [this, queue, seen = protocol_.state()] {
        queues_.insert(queue);
        protocol_.add_sink(*queue);
        // The program may have read state() after it made the Watch, and then expects an event for each later change.
        if (const auto state = protocol_.state(); state != seen)
            queue->on_event({.type = EventType::kState, .state = state});
    };
    post(RunOrDrop(add, [queue] { const auto dropped = queue->take_waiter(); }));
    return queue;
}

void Engine::drop(std::shared_ptr<EventQueue> queue) {
    post([this, queue = std::move(queue)] {
        protocol_.drop_sink(*queue, now());
        queues_.erase(queue);
    });
}

void Engine::drop_connection() {
    post([this] { dialer_.up() ? lose_connection("dropped by the program") : disconnect(); });
}

void Engine::ping() {
    post([this] { protocol_.ping(now()); });
}

Session Engine::resumable_session() {
    const auto session = protocol_.session();
    resumable_ = session.id;
    return session;
}

void Engine::report(const Failure& failure) const {
    asio::post(executor_, [self = shared_from_this(), failure] {
        const auto& options = self->options_;
        try {
            if (options.on_background_error) return options.on_background_error(failure);
            std::fprintf(stderr, "zabd: %s\n", printable(failure.what()).c_str());
        } catch (...) {
            report_callback_error(options.on_callback_error, "Options::on_background_error");
        }
    });
}

void Engine::drop_waiting() {
    if (ended_) return;
    const auto waiters = waiters_.take_calls();
    std::vector<EventQueue::Handler> handlers;
    handlers.reserve(queues_.size());
    for (const auto& queue : queues_) handlers.push_back(queue->take_waiter());
    const auto calls = protocol_.take_waiting();
}

// --- the connection --------------------------------------------------------------------------------------------------

asio::awaitable<void> Engine::keep_connected() {
    owner_.claim();  // not earlier: a daemon may make its client before it forks
    while (!config_error_ && !protocol_.terminated()) {
        ++attempt_;
        if (rotation_.round_has_failed()) {
            const auto duration = rotation_.backoff(now(), protocol_.session_timeout());
            co_await dialer_.pause(duration);
            if (protocol_.terminated()) break;
            rotation_.restore_given();
        }
        if (rotation_.round_begins()) {
            auto lookup = dialer_.look_up(rotation_.names(), rotation_.round());
            const auto servers = co_await std::move(lookup);
            if (protocol_.terminated()) break;
            rotation_.set_servers(servers);
        }
        const auto near = co_await choose_near();
        if (protocol_.terminated()) break;
        const auto host = rotation_.next(now());
        if (near && rotation_.round() == 0) {
            auto check = [self = shared_from_this(), near = *near, attempt = attempt_] {
                return self->leave_unless_serving(near, attempt);
            };
            asio::co_spawn(executor_, std::move(check), asio::detached);
        }
        auto attempt = dialer_.dial(host, rotation_.round(), shared_from_this());
        auto login = co_await std::move(attempt);
        close_if_inherited();
        if (!login && dialer_.channel().certificate_revoked()) {
            handle_refused_credential();
            after_input();
        }
        if (!login || protocol_.terminated()) continue;
        rotation_.reached(dialer_.peer().address().to_string());
        const auto timeout = rotation_.handshake_timeout(protocol_.session_timeout());
        established_ = false;
        protocol_.connected(now(), std::move(*login), token_for(host));
        wait_for_input();
        after_input();
        // A server that accepts the connection but does not reply is as useless as one that does not accept it.
        co_await dialer_.pause(timeout);
        const bool refused = !dialer_.up() && !established_ && !protocol_.terminated();
        if (refused && protocol_.last_zxid() != Zxid() && !options_.open_socket && refusals_.add(text_of(host), now()))
            asio::co_spawn(
                executor_, [self = shared_from_this(), host] { return self->explain_refusal(host); }, asio::detached);
        if (dialer_.up() && !protocol_.established()) lose_connection("no reply to the connect request");
        while (dialer_.up()) co_await dialer_.pause(kProbePauseMax);
        if (established_) refusals_.clear();
    }
    // Calls may still wait for events of a Watch. drop_waiting() releases them when this coroutine is destroyed.
    while (protocol_.state() != State::kClosed) co_await dialer_.pause(kProbePauseMax);
    ended_ = true;
}

asio::awaitable<std::optional<NearHost>> Engine::choose_near() {
    auto candidates = rotation_.candidates();
    if (candidates.empty()) co_return std::nullopt;
    auto near = co_await dialer_.race(std::move(candidates));
    near ? rotation_.race_won(near->host) : rotation_.race_failed();
    co_return near;
}

/// A near server wins every race, even if it hangs or has no quorum. A short timeout for the connect request would also
/// hit a server whose leader is far away, so ask it. Only the first round does that, because all servers may be slow.
asio::awaitable<void> Engine::leave_unless_serving(NearHost near, std::uint64_t attempt) {
    const auto waits = [&] { return attempt == attempt_ && !protocol_.established() && !protocol_.terminated(); };
    const auto patience = kNearPatience + 4 * near.round_trip;
    if (!waits()) co_return;
    near_timer_.expires_after(patience);
    const auto [cancelled] = co_await near_timer_.async_wait(kAsValue);
    if (cancelled || !waits()) co_return;
    auto question = send_four_letter_word(near.host, "srvr", patience, options_.tls);
    const auto answer = co_await std::move(question);
    if (answer.answered() || !waits()) co_return;
    dialer_.up() ? lose_connection("it hangs, or is not serving requests") : disconnect();
}

/// Starting afresh does no harm if the server merely lags: the new session comes after all that its ensemble has committed.
asio::awaitable<void> Engine::explain_refusal(Host host) {
    const auto seen = protocol_.last_zxid();
    auto question = send_four_letter_word(host, "srvr", options_.connect_timeout, options_.tls);
    const auto answer = co_await std::move(question);
    const auto zxid = zxid_if_behind(answer.text, seen);
    if (!zxid || protocol_.established() || protocol_.terminated() || protocol_.last_zxid() != seen) co_return;
    report_.behind(host, *zxid, seen);
    if (!options_.accept_older_state || now() < protocol_.session_deadline()) co_return;
    disconnect();
    protocol_.start_afresh();
    after_input();
}

void Engine::lose_connection(const std::string& why) {
    close_if_inherited();
    if (protocol_.state() == State::kClosed) return disconnect();
    const auto server = report_.server();
    const auto repeated = protocol_.counters().requests_repeated;
    report_.lost(why);
    handle_refused_credential();
    disconnect();
    report_.log_loss(server, why, protocol_.counters().requests_repeated - repeated);
}

std::string Engine::token_for(const Host& host) {
    using enum TokenSource::Link;
    std::ignore = token_.load();
    const bool is_private = options_.tls || options_.open_socket || is_loopback(host.name);
    return token_.token_for(report_.server(), is_private ? kPrivate : kExposed);
}

/// A refusal is final, unless a rotation has replaced the credential's file since this connection began.
void Engine::handle_refused_credential() {
    const auto& channel = dialer_.channel();
    const auto error = channel.certificate_revoked() ? Errc::kCertificateRevoked : protocol_.credential_error();
    if (!error || protocol_.terminated()) return;
    if (error == Errc::kUnimplemented) return token_.note_unsupported(report_.server());
    const bool renewed =
        error == Errc::kCertificateRevoked ? options_.tls && channel.has_new_files(*options_.tls) : token_.renew();
    if (!renewed) protocol_.shut_out(error);
}

void Engine::disconnect() {
    report_.disconnected();
    if (dialer_.up()) protocol_.disconnected(now());
    dialer_.hang_up();
    quorum_timer_.cancel();
    close_timer_.cancel();
    move_timer_.cancel();
    near_timer_.cancel();
    move_ = Move::kNone;
    finish_waiters();
    set_timer();
}

/// Without TLS, Asio reads. Waiting for readiness would cost a change of the epoll set and a false wake-up each time.
void Engine::wait_for_input() {
    auto& channel = dialer_.channel();
    auto self = shared_from_this();
    const auto is_current = [this, attempt = attempt_] { return attempt == attempt_ && dialer_.up(); };
    if (!channel.encrypted()) {
        auto handle = [self = std::move(self), is_current](const error_code& error, std::size_t size) {
            if (is_current()) self->handle_input(error, size);
        };
        return channel.socket().async_read_some(asio::buffer(input_.get(), kInputBytes), std::move(handle));
    }
    auto read = [self = std::move(self), is_current](const error_code& error = {}) {
        if (!error && is_current()) self->read_encrypted();
    };
    channel.more() ? asio::post(executor_, std::move(read))
                   : channel.socket().async_wait(tcp::socket::wait_read, std::move(read));
}

void Engine::read_encrypted() {
    error_code error;
    const auto size = dialer_.channel().read_some({input_.get(), kInputBytes}, error);
    error == asio::error::would_block ? wait_for_input() : handle_input(error, size);
}

void Engine::handle_input(const error_code& error, std::size_t size) {
    if (error) return lose_connection(dialer_.channel().explain(error));
    protocol_.receive({input_.get(), size}, now());
    after_input();
    if (dialer_.up()) wait_for_input();
}

void Engine::write_output() {
    auto& channel = dialer_.channel();
    while (dialer_.up() && !write_waits_) {
        const auto bytes = move_ == Move::kLeaving ? std::string_view() : protocol_.to_send();
        error_code error;
        const auto size = channel.write_some(bytes, error);
        if (size != 0) protocol_.sent(size, now());
        if (error == asio::error::would_block) {
            write_waits_ = true;
            channel.socket().async_wait(tcp::socket::wait_write, [self = shared_from_this()](const error_code&) {
                self->write_waits_ = false;
                self->write_output();
            });
            return;
        }
        // The server has closed. Its reason may still be unread, so leave it to the reader to find the end.
        if (error == asio::error::broken_pipe || error == asio::error::connection_reset) return;
        if (error) return lose_connection(channel.explain(error));
        if (bytes.empty()) return;
    }
}

void Engine::after_input() {
    if (dialer_.up() && protocol_.fault()) lose_connection(protocol_.fault());
    if (dialer_.up() && protocol_.established() && !std::exchange(established_, true))
        report_.established(protocol_.state(), protocol_.session().id, protocol_.session_timeout());
    if (dialer_.up() && protocol_.served()) rotation_.served();
    if (members_watch_) follow_members();
    write_output();
    move_when_answered();
    if (!waiters_.empty()) finish_waiters();
    if (protocol_.state() == State::kConnectedReadOnly && !looking_for_quorum_) {
        looking_for_quorum_ = true;
        asio::co_spawn(executor_, [self = shared_from_this()] { return self->look_for_quorum(); }, asio::detached);
    }
    set_timer();
}

/// Nearly every request postpones the next wake-up. The timer then stays as it is, because a tick may come early.
void Engine::set_timer() {
    const auto at = std::min(protocol_.next_wakeup(), waiters_.first_deadline());
    if (at == timer_at_ || (at > timer_at_ && at != Instant::max())) return;
    timer_at_ = at;
    if (at == Instant::max()) {
        timer_.cancel();
        return;
    }
    timer_.expires_at(std::chrono::steady_clock::time_point(at.time_since_epoch()));
    timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
        if (cancelled) return;
        self->timer_at_ = Instant::max();
        self->protocol_.tick(now());
        self->after_input();
    });
}

// --- the move to another member, when the members have changed -------------------------------------------------------

void Engine::follow_members() {
    auto text = members_watch_->follow(protocol_, now());
    if (!text) return;
    auto adopt = [self = shared_from_this(), text = std::move(*text)] { return self->adopt_members(text); };
    asio::co_spawn(executor_, std::move(adopt), asio::detached);
}

/// The connection string may have another name for the connected server than its line. That is no reason to move.
asio::awaitable<void> Engine::adopt_members(std::string text) {
    const auto outdated = [this, attempt = attempt_, list = ++member_lists_] {
        return attempt != attempt_ || list != member_lists_ || !dialer_.up() || protocol_.terminated();
    };
    auto lookup = resolve_all(rotation_.members_in(text), outdated, options_.connect_timeout, options_.connect_timeout);
    const auto members = co_await std::move(lookup);
    if (outdated()) co_return;  // each connection reads the members again
    for (const auto& member : members)
        if (std::ranges::count(member.found.endpoints, dialer_.peer()) != 0) rotation_.connected_to_member(member.host);
    if (!rotation_.set_members(text) || move_ != Move::kNone) co_return;
    move_ = Move::kPlanned;
    move_timer_.expires_after(rotation_.move_delay(protocol_.session_timeout()));
    move_timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
        if (cancelled || self->move_ != Move::kPlanned) return;
        self->move_ = Move::kDue;
        self->after_input();
    });
}

/// No write may lose its reply. So new requests wait for the next server, and the client disconnects once those in
/// flight are answered.
void Engine::move_when_answered() {
    if (move_ == Move::kDue && protocol_.to_send().empty()) move_ = Move::kLeaving;
    if (move_ == Move::kLeaving && !protocol_.awaits_reply())
        lose_connection("moving, because the members have changed");
}

// --- the search for a server with a quorum, while connected to one without -------------------------------------------

asio::awaitable<void> Engine::look_for_quorum() {
    Millis wait{100};
    while (protocol_.state() == State::kConnectedReadOnly) {
        quorum_timer_.expires_after(wait);
        co_await quorum_timer_.async_wait(kAsValue);
        wait = std::min(wait * 2, kProbePauseMax);
        const auto hosts = rotation_.hosts();
        for (const auto& host : hosts) {
            if (protocol_.state() != State::kConnectedReadOnly) break;
            auto question = send_four_letter_word(host, "isro", kProbeTimeout, options_.tls);
            const auto answer = co_await std::move(question);
            if (answer.text != "rw" || protocol_.state() != State::kConnectedReadOnly) continue;
            rotation_.prefer(host);
            lose_connection("moving to " + text_of(host) + ", which has a quorum");
        }
    }
    looking_for_quorum_ = false;
}

}  // namespace zabd::client
