#include "net/http/connection.hpp"

#include "net/http/response_head.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <fmt/format.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <exception>
#include <utility>

namespace zabd::http {
namespace {

namespace asio = boost::asio;

constexpr std::size_t kCopiedBytesMax = 16 << 10;  // a body up to this size leaves in one write with its framing
constexpr std::string_view kNoException = "a handler threw an object that is not a std::exception";

/// `why` is written into JSON without escaping.
Response refusal_response(unsigned status, std::string_view why) {
    Response response;
    response.status = status;
    response.body = R"({"error":{"code":"Refused","message":")" + std::string(why) + "\"}}\n";
    response.headers = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};
    return response;
}

std::string too_many_connections() {
    const auto refusal = refusal_response(503, "too many connections");
    return response_head(refusal, {}) + refusal.body;
}

std::chrono::milliseconds idle_timeout_after(const Options& options, bool is_bare_and_first) {
    if (!is_bare_and_first) return options.idle_timeout;
    if (options.idle_timeout == kNoTimeout) return options.bare_idle_timeout;
    return std::min(options.idle_timeout, options.bare_idle_timeout);
}

}  // namespace

asio::awaitable<void> Request::read_body(std::size_t copies) {
    body.reserve(body_bytes);
    for (bool more = chunked || body.size() < body_bytes; more;) {
        more = co_await read_more(body);
        memory->reserve_now(copies * body.size());
    }
    body.shrink_to_fit();
}

// --- a connection's life ---------------------------------------------------------------------------------------------

Permit Shared::admit() {
    constexpr int kCandidatesMax = 16;
    auto permit = options.capacity->try_acquire(Capacity::Use::kConnection);
    for (int tried = 0; !permit && !evictable.empty() && tried < kCandidatesMax; ++tried)
        permit = evictable.front()->evict();
    return permit;
}

void Shared::turn_away(Descriptor socket) const {
    if (tls) return;
    const auto refusal = too_many_connections();
    ::send(socket.get(), refusal.data(), refusal.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    ::shutdown(socket.get(), SHUT_WR);
    std::array<char, 8192> request{};  // closing with unread input would reset the connection
    ::recv(socket.get(), request.data(), request.size(), MSG_DONTWAIT);
}

Connection::Connection(asio::io_context& io, std::shared_ptr<Shared> shared, const net::Accepted& accepted,
                       Permit permit, Arrival arrival)
    : shared_(std::move(shared)),
      permit_(std::move(permit)),
      refused_(arrival == Arrival::kRefused),
      transport_(io, accepted),
      parser_({.head_bytes_max = shared_->options.head_bytes_max, .body_bytes_max = shared_->options.body_bytes_max}),
      remote_address_(accepted.address),
      place_(list().insert(list().end(), this)),
      has_answered_(arrival == Arrival::kInherited),
      idle_timeout_(has_answered_ ? shared_->options.idle_timeout : shared_->options.request_timeout),
      wakeup_(io) {}

Connection::~Connection() { list().erase(place_); }

std::list<Connection*>& Connection::list() const {
    return refused_ || phase_ == Phase::kBusy || phase_ == Phase::kClosed ? shared_->others : shared_->evictable;
}

void Connection::enter(Phase phase) {
    if (phase_ == Phase::kClosed) return;
    auto& from = list();
    phase_ = phase;
    list().splice(list().end(), from, place_);
}

void Connection::begin_idling() {
    enter(Phase::kIdle);
    idle_since_ = Clock::now();
    transport_.expire_after(idle_timeout_);
}

asio::awaitable<void> Connection::run() {
    bool goes_on = true;  // named: g++ 12 miscompiles co_await in a condition
    if (shared_->tls) goes_on = co_await handshake();
    if (!goes_on) co_return close();
    if (refused_) co_await send_refusal(503, "too many connections");
    while (reusable_) {
        goes_on = co_await read_head();
        if (goes_on) goes_on = co_await answer();
        if (!goes_on) break;
        idle_timeout_ = idle_timeout_after(shared_->options, !has_answered_ && parser_.is_bare());
        has_answered_ = true;
        // A client that pipelines its requests must not keep the thread.
        if (parser_.next() != Parser::State::kHead) co_await asio::post(wakeup_.get_executor(), asio::use_awaitable);
    }
    if (parser_.state() == Parser::State::kRefused)
        co_await send_refusal(parser_.refusal().status, parser_.refusal().why);
    enter(Phase::kLingering);
    co_await transport_.linger();
    close();
}

/// Begins only when the client has sent something. Until then the connection is idle, and needs one descriptor.
asio::awaitable<bool> Connection::handshake() {
    begin_idling();
    co_await await_input();
    if (!transport_.is_open()) co_return false;
    enter(Phase::kBusy);
    transport_.expire_after(kNoTimeout);
    auto second_descriptor = shared_->options.capacity->try_acquire(Capacity::Use::kBrief);
    if (!second_descriptor) second_descriptor = shared_->admit();
    if (!second_descriptor) co_return false;
    const tls::HandshakeOptions options{.timeout = shared_->options.request_timeout,
                                        .plain_too = shared_->options.plain_too};
    co_return co_await transport_.handshake(*shared_->tls, options);
}

void Connection::close() {
    enter(Phase::kClosed);
    transport_.close();
    wake();
}

Permit Connection::evict() {
    if (phase_ == Phase::kIdle && transport_.has_input()) {
        enter(phase_);
        return nullptr;
    }
    // Clients expect that a used connection may be closed, and retry. A new one gets a reason.
    if (!has_answered_ && phase_ != Phase::kLingering && (!shared_->tls || transport_.tls()))
        transport_.write_some(too_many_connections());
    close();
    return std::move(permit_);
}

bool Connection::drain() {
    constexpr std::chrono::milliseconds kSilence{250};  // a busy client's next request would have come by then
    if (phase_ == Phase::kIdle && transport_.tls() && Clock::now() - idle_since_ >= kSilence && !transport_.has_input())
        close();
    return can_be_handed_over() || phase_ == Phase::kLingering || phase_ == Phase::kClosed;
}

std::optional<Descriptor> Connection::release() {
    if (!can_be_handed_over() || !transport_.is_open()) return std::nullopt;
    return transport_.release();
}

// --- requests --------------------------------------------------------------------------------------------------------

/// During a pause, the next request stays in the socket.
asio::awaitable<void> Connection::await_input() {
    co_await transport_.readable();
    while (shared_->paused && can_be_handed_over() && transport_.is_open()) {
        transport_.expire_after(kNoTimeout);
        wakeup_.expires_at(Clock::time_point::max());
        co_await wakeup_.async_wait(kAsValue);
        transport_.expire_after(shared_->options.request_timeout);
    }
}

/// False: the connection has ended, or the parser has refused the request.
///
/// A new connection reads before the next one is accepted. Unread input protects it from eviction, so a burst of
/// unfinished requests would leave no room for a complete one.
asio::awaitable<bool> Connection::read_head() {
    begin_idling();
    bool waits = has_answered_ || shared_->paused;
    while (parser_.state() == Parser::State::kHead) {
        if (phase_ == Phase::kIdle && parser_.has_begun()) {
            enter(Phase::kHead);
            transport_.expire_after(shared_->options.request_timeout);
        }
        if (std::exchange(waits, true)) co_await await_input();
        const auto bytes = transport_.read_some();
        if (!bytes) co_return false;
        parser_.feed(*bytes);
    }
    enter(Phase::kBusy);
    transport_.expire_after(kNoTimeout);
    co_return parser_.state() != Parser::State::kRefused&& transport_.is_open();
}

asio::awaitable<bool> Connection::read_more(std::string& body, std::uint64_t bytes_max) {
    if (parser_.state() == Parser::State::kComplete) co_return false;
    const bool first = !std::exchange(body_begun_, true);
    if (first && parser_.continue_wanted()) co_await send_bytes("HTTP/1.1 100 Continue\r\n\r\n");
    const auto is_file = [this] { return parser_.known_body_bytes() > kPlainBodyBytesMax; };
    if (first || is_file()) transport_.expire_after(shared_->options.request_timeout);
    co_await transport_.readable();
    const auto bytes = transport_.read_some();
    if (!bytes || parser_.feed_body(*bytes, body, bytes_max) == Parser::State::kRefused) throw BrokenBody{};
    if (parser_.state() == Parser::State::kComplete || is_file()) transport_.expire_after(kNoTimeout);
    co_return true;
}

Request Connection::take_request() {
    body_begun_ = woken_ = false;
    progress_ = Progress::kUnsent;
    auto request = parser_.take_request();
    request.remote_address = remote_address_;
    request.secured = transport_.tls();
    request.tls = transport_.tls() != nullptr;
    if (request.tls) request.certificate = transport_.tls()->peer_subject();
    request.exchange = this;
    request.capacity = shared_->options.capacity.get();
    shared_->memory->set_limit(shared_->options.memory_bytes_max(shared_->memory->bytes_used));
    request.memory = std::make_shared<Reservation>(shared_->memory);
    return request;
}

/// True: another request may follow. If the body is broken, nothing is sent.
asio::awaitable<bool> Connection::answer() {
    auto request = take_request();
    const auto memory = request.memory;
    try {
        const auto response = co_await shared_->handler(std::move(request));
        if (valid_http_headers(response)) co_return co_await send(response);
        report_failure("the response has a header with characters that are not allowed in headers");
    } catch (const BrokenBody&) {
        co_return false;
    } catch (const std::exception& exception) {
        report_failure(exception.what());
    } catch (...) {
        report_failure(kNoException);
    }
    co_await send_refusal(500, "internal error; the cause is in the server's log");
    co_return false;
}

// --- waiting handlers ------------------------------------------------------------------------------------------------

bool Connection::hung_up() {
    if (hung_up_ || !transport_.is_open()) return hung_up_;
    const auto bytes = transport_.read_some();
    hung_up_ = !bytes;
    if (!bytes || bytes->empty()) return hung_up_;
    // A few pipelined requests are kept. Once anything is discarded, the connection ends with this response.
    reusable_ = reusable_ && parser_.state() == Parser::State::kComplete &&
                parser_.unparsed_bytes() < shared_->options.head_bytes_max;
    if (reusable_) parser_.feed(*bytes);
    return false;
}

void Connection::watch_for_hang_up() {
    if (hung_up_ || !transport_.is_open() || std::exchange(watches_, true)) return;
    transport_.on_readable([weak = weak_from_this()] {
        const auto self = weak.lock();
        if (!self) return;
        self->watches_ = false;
        if (self->handler_waits_) self->hung_up() ? self->wake() : self->watch_for_hang_up();
    });
}

asio::awaitable<void> Connection::wait_until(Clock::time_point deadline) {
    if (!woken_) {
        handler_waits_ = true;
        watch_for_hang_up();
        wakeup_.expires_at(deadline);
        co_await wakeup_.async_wait(kAsValue);
    }
    woken_ = handler_waits_ = false;
}

void Connection::wake() {
    woken_ = true;
    wakeup_.cancel();
}

void Connection::interrupt(const Response& refusal) {
    const bool next_has_begun = parser_.has_begun() || transport_.has_input();
    if (phase_ == Phase::kLingering || (has_responded() && next_has_begun)) return;
    if (progress_ == Progress::kUnsent) {
        const auto head = response_head(refusal, {.is_http_1_1 = parser_.accepts_chunks()});
        transport_.write_some(parser_.is_head() ? head : head + refusal.body);
    } else if (progress_ == Progress::kBetweenEvents) {
        const auto event = fmt::format("event: end\ndata: {}\n", refusal.body);  // the body ends its line
        transport_.write_some(parser_.accepts_chunks() ? fmt::format("{:x}\r\n{}\r\n0\r\n\r\n", event.size(), event)
                                                       : event);
    }
    hung_up_ = true;
    close();
}

// --- responses -------------------------------------------------------------------------------------------------------

/// True: another request may follow.
asio::awaitable<bool> Connection::send(const Response& response) {
    reusable_ = reusable_ && parser_.state() == Parser::State::kComplete && parser_.wants_keep_alive() &&
                (!response.stream || parser_.accepts_chunks()) && !(shared_->paused && transport_.tls());
    progress_ = Progress::kSending;
    const auto body = parser_.is_head() || response.stream ? std::string_view() : response.body;
    auto head = response_head(response, {.is_http_1_1 = parser_.accepts_chunks(), .keep_alive = reusable_});
    if (body.size() <= kCopiedBytesMax) head.append(body);
    if (const auto rest = transport_.write_some(head); !rest.empty()) co_await send_bytes(rest);
    if (body.size() > kCopiedBytesMax) co_await send_bytes(body);
    if (response.stream && !parser_.is_head() && transport_.is_open()) co_await send_stream(response);
    progress_ = Progress::kSent;
    co_return reusable_&& transport_.is_open();
}

asio::awaitable<void> Connection::send_refusal(unsigned status, std::string_view why) {
    enter(Phase::kBusy);
    reusable_ = false;
    const auto response = refusal_response(status, why);
    co_await send(response);
}

asio::awaitable<void> Connection::send_stream(const Response& response) {
    bool complete = false;
    if (response.content_type == "text/event-stream") progress_ = Progress::kBetweenEvents;
    try {
        co_await response.stream(*this);
        complete = true;
    } catch (const boost::system::system_error& error) {
        const bool gone = error.code() == asio::error::operation_aborted || error.code() == asio::error::broken_pipe;
        if (!gone) report_failure(error.what());
    } catch (const std::exception& exception) {
        report_failure(exception.what());
    } catch (...) {
        report_failure(kNoException);
    }
    progress_ = Progress::kSending;
    // If the last chunk is missing, the client knows that the response is incomplete.
    if (complete && parser_.accepts_chunks()) co_await send_bytes("0\r\n\r\n");
    if (!complete) transport_.close();
}

asio::awaitable<void> Connection::write(std::string_view bytes) {
    if (bytes.empty()) co_return;  // a chunk of size 0 would end the body
    const auto between_writes = std::exchange(progress_, Progress::kSending);
    auto framed = parser_.accepts_chunks() ? fmt::format("{:x}\r\n", bytes.size()) : std::string{};
    if (bytes.size() > kCopiedBytesMax) {
        co_await send_bytes(framed);
        co_await send_bytes(bytes);
        framed.clear();
    } else {
        framed.append(bytes);
    }
    if (parser_.accepts_chunks()) framed.append("\r\n");
    const bool taken = co_await send_bytes(framed);
    if (!taken) throw boost::system::system_error(asio::error::broken_pipe);
    progress_ = between_writes;
}

asio::awaitable<bool> Connection::send_bytes(std::string_view bytes) {
    return transport_.write(bytes, shared_->options.write_timeout);
}

void Connection::report_failure(std::string_view why) const {
    if (shared_->options.on_failure) shared_->options.on_failure(why);
}

}  // namespace zabd::http
