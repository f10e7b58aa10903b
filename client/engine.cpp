#include "client/engine.hpp"

#include "base/time.hpp"
#include "client/as_value.hpp"
#include "client/completion.hpp"
#include "client/error.hpp"
#include "client/four_letter_word.hpp"

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/strand.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using boost::asio::ip::tcp;

constexpr std::size_t kInputBytes = 64 << 10;
constexpr std::size_t kReadsPerTurn = 16;
constexpr Millis kCloseTimeout{1'000};
constexpr Millis kLoginPoll{2};
constexpr Millis kProbeTimeout{1'000};
constexpr Millis kProbePauseMax{60'000};
constexpr int kBackoffsPerAbsence = 4;
constexpr int kBackoffsPerSession = 4;

Instant now() { return instant_of(std::chrono::steady_clock::now()); }

/// What no retry can heal. Only the start is judged: later a file may be missing for a moment, while it is renewed.
std::optional<std::string> mistake_in(std::string_view connection_string, const Options& options, Channel& channel) {
    if (const auto parsed = ConnectionString::parse(connection_string); !parsed) return parsed.error().where;
    if (options.tls)
        if (const auto loaded = channel.load(*options.tls); !loaded) return "TLS: " + loaded.error().where;
    if (options.sasl)
        if (const auto usable = check(*options.sasl); !usable) return "SASL: " + usable.error().where;
    return std::nullopt;
}

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is installed, and make_strand() only copies
Engine::Engine(Executor executor, std::string_view connection_string, const Options& options)
    : executor_(asio::make_strand(executor)),
      options_(options),
      servers_(connection_string),
      target_(ConnectionString::parse(connection_string).value_or(ConnectionString())),
      protocol_(options, target_.chroot),
      random_(std::random_device{}()),
      channel_(executor_),
      resolver_(executor_),
      timer_(executor_),
      dial_timer_(executor_),
      quorum_timer_(executor_),
      close_timer_(executor_),
      move_timer_(executor_),
      input_(kInputBytes) {
    if (target_.tls && !options_.tls) options_.tls.emplace();
    if (const auto mistake = mistake_in(connection_string, options_, channel_)) {
        bad_ = Errc::kBadArguments;
        connection_error_.set(*mistake);
    }
    given_ = members_ = target_.hosts;
    if (options_.shuffle_hosts) std::ranges::shuffle(target_.hosts, random_);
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

void Engine::post(Task task) {
    {
        const std::scoped_lock lock(inbox_mutex_);
        inbox_.push_back(std::move(task));
        if (std::exchange(inbox_posted_, true)) return;
    }
    // A task may hold a handler that owns the Client, and so this engine. If the executor never runs the tasks, they
    // must be destroyed, or both would leak.
    const auto drop = [self = shared_from_this()] { const auto dropped = self->take_tasks(); };
    asio::post(executor_, RunOrDrop([self = shared_from_this()] { self->run_tasks(); }, drop));
}

std::vector<Engine::Task> Engine::take_tasks() {
    const std::scoped_lock lock(inbox_mutex_);
    inbox_posted_ = false;
    return std::exchange(inbox_, {});
}

void Engine::run_tasks() {
    for (auto& task : take_tasks()) task();
    after_input();
}

// --- calls of the client ---------------------------------------------------------------------------------------------

void Engine::submit(Request request, std::unique_ptr<Call> call, std::shared_ptr<Protocol::Number> number) {
    post([this, request = std::move(request), call = std::move(call), number = std::move(number)]() mutable {
        const auto refusal = bad_ ? bad_ : protocol_.refusal(request);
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
    if (!up_) return disconnect();
    close_timer_.expires_after(kCloseTimeout);
    close_timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
        if (!cancelled) self->disconnect();
    });
}

void Engine::wait_connected(std::uint64_t number, Millis timeout, std::unique_ptr<Call> call) {
    const auto deadline = now() + limit_of(timeout);
    post([this, call = std::move(call), deadline, number]() mutable {
        waiters_.push_back({std::move(call), deadline, number});
    });
}

void Engine::cancel_waiter(std::uint64_t number) {
    post([this, number] {
        for (auto& waiter : waiters_) waiter.cancelled |= waiter.number == number;
    });
}

std::error_code Engine::end_reason() const {
    if (protocol_.state() == State::kClosed) return Errc::kClosed;
    if (protocol_.state() == State::kAuthFailed) return Errc::kAuthFailed;
    if (protocol_.over()) return Errc::kSessionExpired;
    return bad_;
}

void Engine::finish_waiters() {
    const auto state = protocol_.state();
    const auto error = end_reason();
    const bool decided = error || state == State::kConnected || state == State::kConnectedReadOnly;
    const auto time = now();
    for (auto& waiter : std::exchange(waiters_, {})) {
        if (waiter.cancelled) {
            waiter.call->finish(error_code(asio::error::operation_aborted), {});
        } else if (decided || waiter.deadline <= time) {
            waiter.call->finish(decided ? error : make_error_code(Errc::kOperationTimeout), {});
        } else {
            waiters_.push_back(std::move(waiter));
        }
    }
}

std::shared_ptr<EventQueue> Engine::make_queue(std::size_t capacity) {
    auto queue = std::make_shared<EventQueue>(weak_from_this(), executor_, capacity);
    const auto add = [this, queue, seen = protocol_.state()] {
        queues_.push_back(queue);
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
        std::erase(queues_, queue);
    });
}

void Engine::drop_connection() {
    post([this] { up_ ? lose_connection("dropped by the program") : disconnect(); });
}

Session Engine::resumable_session() {
    const auto session = protocol_.session();
    resumable_ = session.id;
    return session;
}

void Engine::drop_waiting() {
    if (ended_) return;
    const auto waiters = std::exchange(waiters_, {});
    std::vector<EventQueue::Handler> handlers;
    handlers.reserve(queues_.size());
    for (const auto& queue : queues_) handlers.push_back(queue->take_waiter());
    const auto calls = protocol_.take_waiting();
}

// --- the connection --------------------------------------------------------------------------------------------------

asio::awaitable<void> Engine::keep_connected() {
    while (!bad_ && !protocol_.over()) {
        if (dialled_ == 0) away_since_ = now();
        if (dialled_ != 0 && dialled_ % target_.hosts.size() == 0) {
            const auto duration = backoff();
            co_await pause(duration);
            if (protocol_.over()) break;
            add_given_hosts();
        }
        const Host host = current_ = next_host();
        ++dialled_;
        auto login = co_await prepare_login(host);
        if (!login) continue;
        const bool connected = co_await dial(host);
        if (!connected || protocol_.over()) continue;
        up_ = true;
        greeted_ = false;
        connections_.add();
        protocol_.connected(now(), std::move(*login));
        wait_for_input();
        after_input();
        // A server that accepts the connection but does not reply is as useless as one that does not accept it.
        co_await pause(options_.connect_timeout);
        if (up_ && !protocol_.greeted()) lose_connection("no reply to the connect request");
        while (up_) co_await pause(kProbePauseMax);
    }
    // Calls may still wait for events of a Watch. drop_waiting() releases them when this coroutine is destroyed.
    while (protocol_.state() != State::kClosed) co_await pause(kProbePauseMax);
    ended_ = true;
}

/// Ends early when the connection is lost or the client is closed.
asio::awaitable<void> Engine::pause(Millis duration) {
    dial_timer_.expires_after(duration);
    co_await dial_timer_.async_wait(kAsValue);
}

/// A random pause before the next round of servers. It is at most a quarter of the session's timeout: restarted servers
/// start that timeout anew, so the client is back before the session expires, however long they were down. It is also
/// at most a quarter of the time without a server, so that a short outage does not become much longer.
Millis Engine::backoff() {
    const auto rounds = std::min<std::size_t>(dialled_ / target_.hosts.size() - 1, 20);
    const auto away = std::max(now() - away_since_, options_.backoff_min * kBackoffsPerAbsence);
    const auto limit = std::min({options_.backoff_max, options_.backoff_min * (std::int64_t{1} << rounds),
                                 away / kBackoffsPerAbsence, protocol_.session_timeout() / kBackoffsPerSession});
    return Millis(std::uniform_int_distribution<std::int64_t>(0, limit.count())(random_));
}

const Host& Engine::next_host() {
    if (preferred_) {
        const auto found = std::ranges::find(target_.hosts, *std::exchange(preferred_, std::nullopt));
        if (found != target_.hosts.end()) next_host_ = static_cast<std::size_t>(found - target_.hosts.begin());
    }
    const auto& host = target_.hosts[next_host_];
    next_host_ = (next_host_ + 1) % target_.hosts.size();
    return host;
}

/// Polls, because the thread may outlive the executor and so cannot post to it.
asio::awaitable<std::optional<Login>> Engine::prepare_login(const Host& host) {
    if (!options_.sasl) co_return Login();
    auto begun = begin_login(*options_.sasl, host.name);
    while (!protocol_.over() && begun.wait_for(Millis(0)) != std::future_status::ready) co_await pause(kLoginPoll);
    if (protocol_.over()) co_return std::nullopt;
    auto login = begun.get();
    if (login) co_return std::move(*login);
    report_unreachable(host, "SASL: " + login.error().where);
    co_return std::nullopt;
}

asio::awaitable<bool> Engine::dial(const Host& host) {
    const auto [unresolved, addresses] =
        co_await resolver_.async_resolve(host.name, std::to_string(host.port), kAsValue);
    if (unresolved) report_unreachable(host, unresolved.message());
    if (unresolved || protocol_.over()) co_return false;
    // If the first of several addresses does not reply, the attempt times out there. So each round starts with another
    // address.
    std::vector<tcp::endpoint> endpoints(addresses.begin(), addresses.end());
    if (endpoints.empty()) co_return false;
    const auto first = (dialled_ - 1) / target_.hosts.size() % endpoints.size();
    std::ranges::rotate(endpoints, endpoints.begin() + static_cast<std::ptrdiff_t>(first));
    start_dial_timeout();  // not earlier: name resolution cannot be cancelled, and may take longer
    const auto [error, endpoint] = co_await asio::async_connect(channel_.socket(), endpoints, kAsValue);
    if (error || !channel_.socket().is_open()) {
        report_unreachable(host, error && error != asio::error::operation_aborted ? error.message() : "timed out");
        co_return false;
    }
    error_code ignored;
    channel_.socket().set_option(tcp::no_delay(true), ignored);
    channel_.socket().non_blocking(true, ignored);
    if (options_.tls) {
        const auto encrypted = co_await channel_.encrypt(*options_.tls, host.name);
        if (!encrypted) {
            channel_.close();
            report_unreachable(host, "TLS: " + encrypted.error().where);
            co_return false;
        }
    }
    server_.set(text_of(host));
    co_return true;
}

void Engine::start_dial_timeout() {
    dial_timer_.expires_after(options_.connect_timeout);
    dial_timer_.async_wait([self = shared_from_this()](const error_code& cancelled) {
        if (!cancelled && !self->up_) self->channel_.close();
    });
}

void Engine::disconnect() {
    server_.set({});
    if (std::exchange(up_, false)) protocol_.disconnected(now());
    channel_.close();
    resolver_.cancel();
    dial_timer_.cancel();
    quorum_timer_.cancel();
    close_timer_.cancel();
    move_timer_.cancel();
    move_ = Move::kNone;
    finish_waiters();
    set_timer();
}

void Engine::wait_for_input() {
    if (channel_.more()) return asio::post(executor_, [self = shared_from_this()] { self->read_input(); });
    channel_.socket().async_wait(tcp::socket::wait_read, [self = shared_from_this()](const error_code& error) {
        if (!error) self->read_input();
    });
}

void Engine::read_input() {
    for (std::size_t reads = 0; up_ && reads < kReadsPerTurn; ++reads) {
        error_code error;
        const auto size = channel_.read_some(input_, error);
        if (error == asio::error::would_block) break;
        if (error) return lose_connection(channel_.explain(error));
        protocol_.receive({input_.data(), size}, now());
        if (protocol_.fault()) break;
        if (size < input_.size()) break;
    }
    after_input();
    if (up_) wait_for_input();
}

void Engine::write_output() {
    while (up_ && !write_waits_) {
        const auto bytes = move_ == Move::kLeaving ? std::string_view() : protocol_.to_send();
        error_code error;
        const auto size = channel_.write_some(bytes, error);
        if (size != 0) protocol_.sent(size, now());
        if (error == asio::error::would_block) {
            write_waits_ = true;
            channel_.socket().async_wait(tcp::socket::wait_write, [self = shared_from_this()](const error_code&) {
                self->write_waits_ = false;
                self->write_output();
            });
            return;
        }
        if (error) return lose_connection(channel_.explain(error));
        if (bytes.empty()) return;
    }
}

void Engine::after_input() {
    if (up_ && protocol_.fault()) lose_connection(protocol_.fault());
    if (up_ && protocol_.greeted() && !std::exchange(greeted_, true)) report_connected();
    if (up_ && protocol_.served()) dialled_ = 0;
    if (options_.follow_members) follow_members();
    write_output();
    move_when_answered();
    if (!waiters_.empty()) finish_waiters();
    if (protocol_.state() == State::kConnectedReadOnly && !looking_for_quorum_) {
        looking_for_quorum_ = true;
        asio::co_spawn(executor_, [self = shared_from_this()] { return self->look_for_quorum(); }, asio::detached);
    }
    set_timer();
}

void Engine::set_timer() {
    auto at = protocol_.next_wakeup();
    for (const auto& waiter : waiters_) at = std::min(at, waiter.deadline);
    if (at == timer_at_) return;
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

// --- the search for a server with a quorum, while connected to one without -------------------------------------------

asio::awaitable<void> Engine::look_for_quorum() {
    Millis wait{100};
    while (protocol_.state() == State::kConnectedReadOnly) {
        quorum_timer_.expires_after(wait);
        co_await quorum_timer_.async_wait(kAsValue);
        wait = std::min(wait * 2, kProbePauseMax);
        const auto hosts = target_.hosts;
        for (const auto& host : hosts) {
            if (protocol_.state() != State::kConnectedReadOnly) break;
            auto question = ask_word(host, "isro", kProbeTimeout, options_.tls);
            const auto answer = co_await std::move(question);
            if (answer.text != "rw" || protocol_.state() != State::kConnectedReadOnly) continue;
            preferred_ = host;
            lose_connection("moving to " + text_of(host) + ", which has a quorum");
        }
    }
    looking_for_quorum_ = false;
}

}  // namespace zabd::client
