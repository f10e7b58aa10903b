#include "net/client_connection.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "base/host_port.hpp"
#include "net/tls/first_byte.hpp"
#include "wire/connect.hpp"

#include <boost/asio/post.hpp>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace zabd::net {
namespace {

namespace asio = boost::asio;

constexpr std::size_t kSpareBufferBytesMax = 64 << 10;  // larger buffers are freed instead of reused
constexpr std::size_t kSpareBuffersMax = 256;
constexpr std::size_t kWordBytes = 4;

/// `frame_bytes` is the frame length that the client sent; if `first`, it was the first four bytes of the connection.
Refusal::Reason reason_of(std::size_t frame_bytes, bool first) {
    using enum Refusal::Reason;
    constexpr std::size_t kTlsHandshake = 0x1603;  // the first two of the four bytes
    constexpr std::string_view kMethods[] = {"GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC", "CONN", "PRI "};
    constexpr std::size_t kNegative = 0x8000'0000;
    std::string text;
    for (int shift = 24; shift >= 0; shift -= 8) text.push_back(static_cast<char>(frame_bytes >> shift));
    if (first && frame_bytes >> 16 == kTlsHandshake) return kTls;
    if (first && std::ranges::find(kMethods, text) != std::end(kMethods)) return kHttp;
    return frame_bytes >= kNegative ? kNoFrame : kTooLong;
}

bool is_one_frame(std::string_view bytes) {
    return bytes.size() >= wire::kFramePrefixBytes &&
           load_big_endian<std::uint32_t>(bytes.data()) == bytes.size() - wire::kFramePrefixBytes;
}

void count_plaintext(ConnectionStats& counts, std::string_view address) {
    ++(is_loopback(address) ? counts.plaintext_local : counts.plaintext_remote);
}

}  // namespace

Connection::Connection(Connections& server, ConnectionId id, const Accepted& accepted)
    : server_(server),
      id_(id),
      socket_(accepted.descriptor),
      stream_(accepted.descriptor),
      address_(accepted.address),
      ipv6_(accepted.ipv6),
      splitter_(server.options.frame_bytes_max),
      deadline_(server.after(server.options.first_frame_timeout)) {
    const int on = 1;
    if (server.options.keep_alive) ::setsockopt(descriptor(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}

bool Connection::watch(std::uint32_t events) {
    const auto wanted = watched_events_ | events | EPOLLET;
    if (wanted == watched_events_) return true;
    epoll_event entry{.events = wanted, .data{.u64 = std::to_underlying(id_)}};
    const int operation = watched_events_ == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    if (::epoll_ctl(server_.epoll.native_handle(), operation, descriptor(), &entry) != 0) return false;
    watched_events_ = wanted;
    return true;
}

Descriptor Connection::detach_socket() {
    // Closing is not enough: the socket stays in the set while a handshake or the new process has a duplicate of it.
    if (std::exchange(watched_events_, 0) != 0)
        ::epoll_ctl(server_.epoll.native_handle(), EPOLL_CTL_DEL, descriptor(), nullptr);
    server_.socket_buffers.forget(descriptor());
    stream_.detach();
    return std::move(socket_);
}

void Connection::start() { watch(EPOLLIN | EPOLLRDHUP) ? request_io() : close_now(); }

void Connection::on_ready(std::uint32_t events) {
    reset_ = reset_ || (events & (EPOLLERR | EPOLLHUP)) != 0;
    hung_up_ = hung_up_ || reset_ || (events & EPOLLRDHUP) != 0;
    readable_ = readable_ || hung_up_ || (events & EPOLLIN) != 0;
    writable_ = writable_ || reset_ || (events & EPOLLOUT) != 0;
    request_io();
}

void Connection::request_io() {
    if (in_transfer_ || state_ == State::kClosed) return;
    if (can_read() && !std::exchange(in_read_queue_, true)) server_.enqueue(Direction::kRead, shared_from_this());
    if ((can_write() || can_finish() || is_reset_unread()) && !std::exchange(in_write_queue_, true))
        server_.enqueue(Direction::kWrite, shared_from_this());
}

std::optional<Transfer> Connection::begin_transfer(Direction direction, bool may_read) {
    (direction == Direction::kRead ? in_read_queue_ : in_write_queue_) = false;
    if (in_transfer_ || state_ == State::kClosed) return std::nullopt;
    if (may_read && can_read() && server_.options.tls_on_plain_port) detect_tls();
    const bool reads = may_read && can_read() && try_reserve_frame();
    const bool cannot_answer = in_handshake_ && (can_write() || can_finish());
    if (cannot_answer || is_reset_unread()) close_now();
    if (can_finish()) linger();
    if (state_ == State::kClosed || !(reads || can_write())) return std::nullopt;

    Transfer transfer{.stream = &stream_, .plain_descriptor = encrypted() ? -1 : descriptor()};
    // The flags are cleared now, so that an event which comes during the transfer is not lost.
    if (reads) {
        transfer.read_bytes_max = read_bytes_max();
        readable_ = hung_up_;
    }
    if (can_write()) {
        if (sending_.empty()) next_output();
        transfer.output = sending_.waiting();
        transfer.splits_output = splits_output_;
        writable_ = false;
    }
    in_transfer_ = true;
    return transfer;
}

/// kazoo waits for its socket before each frame, and overlooks frames that OpenSSL has decrypted already. ZooKeeper
/// suits it with one TLS record per frame. It is cheaper, and enough, that the last record has bytes of only one frame.
void Connection::next_output() {
    std::swap(sending_, outbox_);
    splits_output_ = encrypted() && input_ == Input::kFrames && !is_one_frame(sending_.waiting());
}

void Connection::end_transfer(const Transfer& transfer) {
    using enum Transfer::Outcome;
    in_transfer_ = false;
    if (state_ == State::kClosed) return release_socket();
    if (transfer.write == kBroken || transfer.read == kBroken) return close_now();
    transferred_bytes_ += transfer.written_bytes + transfer.input.size();
    if (transferred_bytes_ >= SocketBuffers::kBusyBytes) note_busy();
    if (transfer.write != kNotRequested) on_written(transfer);
    if (transfer.read != kNotRequested) on_read(transfer);
    request_io();
}

void Connection::note_busy() {
    transferred_bytes_ = 0;
    server_.socket_buffers.note_busy(descriptor());
}

void Connection::on_read(const Transfer& transfer) {
    if (transfer.read == Transfer::Outcome::kEnd) {
        peer_finished_ = true;
        return state_ == State::kLingering ? close_now() : begin_close();
    }
    readable_ = readable_ || transfer.read == Transfer::Outcome::kReady;
    if (state_ == State::kOpen && !transfer.input.empty()) handle_input(transfer.input);
}

/// Port unification. The first byte is enough, because no four-letter word or valid frame begins like a TLS handshake.
void Connection::detect_tls() {
    if (state_ != State::kOpen || input_ != Input::kStart || !start_.empty() || encrypted()) return;
    const auto first = tls::first_byte(descriptor());
    if (first == tls::FirstByte::kNone) readable_ = hung_up_;
    if (first == tls::FirstByte::kHandshake) begin_tls();
}

void Connection::begin_tls() {
    if (!server_.limiter.try_admit_handshake()) {
        ++server_.counts.rejected;
        server_.refused.push_back({Refusal::Reason::kFull, address_});
        return close_now();
    }
    in_handshake_ = true;
    server_.options.tls->accept(descriptor(), {.timeout = server_.options.first_frame_timeout, .hosts = {address_}},
                                [self = shared_from_this(), &io = server_.io](tls::Handshake handshake) {
                                    asio::post(io, [self, handshake = std::move(handshake)]() mutable {
                                        self->on_handshake(std::move(handshake));
                                    });
                                });
}

void Connection::on_handshake(tls::Handshake handshake) {
    if (state_ == State::kClosed) return;
    end_handshake();
    if (!handshake.stream) {
        const auto refusal = handshake.error;
        if (!refusal.empty())
            server_.events.on_refused({.reason = Refusal::Reason::kHandshake, .address = address_, .detail = refusal});
        return close_now();
    }
    if (const auto* certificate = handshake.stream->peer_certificate())
        server_.events.on_certificate(id_, *certificate, handshake.stream->peer_subject());
    server_.schedule_turn();
    stream_.encrypt(std::move(handshake.stream));
    readable_ = true;  // the handshake may have read beyond its own end
    start();
}

void Connection::end_handshake() {
    if (std::exchange(in_handshake_, false)) server_.limiter.release_handshake();
}

bool Connection::try_reserve_frame() {
    const auto bytes = splitter_.unfinished_frame_bytes();
    if (state_ != State::kOpen || reserved_bytes_ != 0 || bytes <= server_.read_bytes_each / 2) return true;
    awaits_reservation_ = true;
    server_.frame_budget.request({id_, bytes});
    server_.grant_reservations();
    return !awaits_reservation_;
}

std::size_t Connection::read_bytes_max() const {
    const auto reserved = reserved_bytes_ - std::min(splitter_.unfinished().size(), reserved_bytes_);
    return std::min(reserved + server_.read_bytes_each, kBytesPerReadMax);
}

void Connection::on_frame_reserved(std::size_t bytes) {
    reserved_bytes_ = bytes;
    awaits_reservation_ = false;
    request_io();
}

void Connection::release_reservation() { server_.frame_budget.release(std::exchange(reserved_bytes_, 0)); }

void Connection::handle_input(std::string_view bytes) {
    if (input_ == Input::kStart) return handle_start(bytes);
    handle_frames(bytes);
}

void Connection::handle_start(std::string_view bytes) {
    if (start_.empty() && !encrypted() && !adopted_) count_plaintext(server_.counts, address_);
    start_.append(bytes);
    if (start_.size() < kWordBytes) return;
    const auto word = std::string_view(start_).substr(0, kWordBytes);
    if (const auto argument_bytes = server_.events.word_argument_bytes(word)) {
        if (start_.size() < kWordBytes + *argument_bytes) return;
        input_ = Input::kDone;
        deadline_ = kNever;  // its answer may take long
        return server_.events.on_word(id_, word, std::string_view(start_).substr(kWordBytes, *argument_bytes));
    }
    if (!wire::correct_connect_length(start_)) return;
    if (!adopted_ && server_.limiter.clients_full()) {
        ++server_.counts.rejected;
        server_.refused.push_back({Refusal::Reason::kMemory, address_});
        return close_now();
    }
    input_ = Input::kFrames;
    server_.limiter.add_client();
    handle_frames(std::exchange(start_, {}));
}

void Connection::handle_frames(std::string_view bytes) {
    bool began_here = !splitter_.mid_frame();
    splitter_.feed(bytes);
    for (std::size_t count = 0; const auto frame = next_frame(); ++count) {
        if (count % kFramesPerHint == 0 && !splitter_.ahead().empty())
            server_.events.on_frames_ahead(splitter_.ahead(), {});
        began_here = had_frame_ = true;
        if (reserved_bytes_ != 0) release_reservation();
        server_.events.on_frame(id_, *frame);
        if (state_ != State::kOpen) return;
    }
    if (const auto frame_bytes = splitter_.failed_bytes()) return refuse(*frame_bytes);
    if (!had_frame_) return;  // the first frame's deadline still applies
    if (!splitter_.mid_frame()) {
        deadline_ = kNever;
    } else if (began_here) {
        deadline_ = server_.after(server_.options.frame_timeout);
    }
}

std::optional<std::string_view> Connection::next_frame() {
    const auto frame = splitter_.next();
    const auto bytes = splitter_.failed_bytes();
    if (!bytes) return frame;
    const auto limit = std::min(*bytes, server_.events.raised_frame_bytes_max(id_));
    return splitter_.raise_limit(limit) ? splitter_.next() : frame;
}

void Connection::refuse(std::size_t frame_bytes) {
    begin_close();
    server_.events.on_refused(
        {.reason = reason_of(frame_bytes, !had_frame_), .address = address_, .frame_bytes = frame_bytes});
}

void Connection::append(std::string_view bytes) {
    if (!outbox_.owns_buffer() && !server_.spare_buffers.empty()) {
        outbox_.adopt(std::move(server_.spare_buffers.back()));
        server_.spare_buffers.pop_back();
    }
    outbox_.append(bytes);
    server_.queued_total += bytes.size();
    if (!in_write_queue_) request_io();
}

void Connection::on_written(const Transfer& transfer) {
    if (const auto bytes = transfer.written_bytes; bytes != 0) {
        sending_.consume(bytes);
        server_.queued_total -= bytes;
        stalled_since_ = kNever;
        sent_bytes_ += bytes;
        if (awaits_sent_) await_sent();
        if (state_ == State::kClosing) deadline_ = server_.after(server_.options.close_timeout);
    }
    if (blocked_ && encrypted()) readable_ = true;  // TLS reads nothing while a message of its own is half sent
    blocked_ = transfer.write == Transfer::Outcome::kBlocked;
    if (!blocked_) {
        writable_ = true;
        return_buffer();
    } else if (has_stalled()) {
        close_slow_consumer();
    } else if (!watch(EPOLLOUT)) {
        close_now();
    }
}

void Connection::await_sent() {
    awaits_sent_ = sent_bytes_ == 0;
    if (awaits_sent_) return;
    server_.sent.emplace_back(id_, std::exchange(sent_bytes_, 0));
    server_.schedule_turn();
}

void Connection::return_buffer() {
    const bool owned = sending_.owns_buffer();
    auto buffer = sending_.release();
    if (owned && buffer.capacity() <= kSpareBufferBytesMax && server_.spare_buffers.size() < kSpareBuffersMax)
        server_.spare_buffers.push_back(std::move(buffer));
}

void Connection::set_reading(bool reading) {
    paused_ = !reading;
    request_io();
}

void Connection::begin_close() {
    if (state_ != State::kOpen) return;
    state_ = State::kClosing;
    deadline_ = server_.after(server_.options.close_timeout);
    request_io();
}

void Connection::close_soon() {
    if (state_ == State::kLingering) return close_now();
    begin_close();
}

void Connection::linger() {
    if (!stream_.finish_sending() || peer_finished_ || !server_.writing) return close_now();
    state_ = State::kLingering;
    deadline_ = server_.after(server_.done ? std::chrono::milliseconds{0} : server_.options.linger_timeout);
    server_.retire(id_);
    request_io();
}

void Connection::close_now() {
    const auto self = shared_from_this();
    const auto before = std::exchange(state_, State::kClosed);
    if (before == State::kClosed) return;
    server_.queued_total -= queued_bytes();
    outbox_ = {};
    end_handshake();
    release_reservation();
    if (input_ == Input::kFrames) server_.limiter.release_client();
    if (before != State::kLingering) server_.retire(id_);
    if (!in_transfer_) release_socket();
}

void Connection::release_socket() {
    detach_socket();
    sending_ = {};
    server_.forget(*this);
}

void Connection::close_if_overdue() {
    const bool kept_waiting = state_ == State::kOpen && had_frame_ && !wants_input();
    if (kept_waiting) note_busy();
    if (kept_waiting && awaits_reservation_ && !paused_) {
        server_.events.on_unread(id_);
        server_.schedule_turn();
    }
    if (kept_waiting && deadline_ != kNever) deadline_ = server_.after(server_.options.frame_timeout);
    if (state_ == State::kOpen && !had_frame_ && server_.now > deadline_) ++server_.counts.expired;
    // The kernel reports a socket as writable only when much of its buffer is free. So a slow reader would look like
    // one that does not read, unless we try. The outcome of that write decides whether it has stalled.
    if (blocked_) on_ready(EPOLLOUT);
    if (state_ == State::kClosing) return;
    if (state_ == State::kOpen && reserved_bytes_ != 0 && !kept_waiting && server_.frame_budget.has_waiters())
        deadline_ = std::min(deadline_, server_.after(server_.options.write_grace / 5));
    if (server_.now <= deadline_) return;
    if (state_ == State::kOpen && reserved_bytes_ != 0)
        server_.events.on_refused(
            {.reason = Refusal::Reason::kSlowFrame, .address = address_, .frame_bytes = reserved_bytes_});
    close_now();
}

bool Connection::has_stalled() {
    if (state_ == State::kClosing && server_.now > deadline_) return true;
    if (queued_bytes() <= server_.options.write_bytes_high) return false;
    stalled_since_ = std::min(stalled_since_, server_.now);
    return server_.now - stalled_since_ > server_.options.write_grace / (server_.buffers_full ? 5 : 1);
}

void Connection::close_slow_consumer() {
    server_.refused.push_back({Refusal::Reason::kNotReading, address_, queued_bytes()});
    close_now();
}

void Connection::abandon() {
    state_ = State::kClosed;
    detach_socket();
}

bool Connection::is_plain_tcp() const {
    if (in_handshake_ || encrypted()) return false;
    int family = AF_UNIX;
    socklen_t size = sizeof family;
    ::getsockopt(descriptor(), SOL_SOCKET, SO_DOMAIN, &family, &size);
    return family != AF_UNIX;
}

std::optional<ConnectionImage> Connection::release_image() {
    ZABD_ASSERT(!in_transfer_);
    if (state_ != State::kOpen || input_ == Input::kDone) return std::nullopt;
    if (in_handshake_ || encrypted()) return std::nullopt;  // the keys stay in this process
    ConnectionImage image;
    image.socket = detach_socket();
    image.ipv6 = ipv6_;
    image.had_frame = had_frame_;
    image.received = input_ == Input::kStart ? std::string_view(start_) : splitter_.unfinished();
    image.unsent.assign(sending_.waiting()).append(outbox_.waiting());
    return image;
}

void Connection::restore(const ConnectionImage& image) {
    adopted_ = true;
    if (image.had_frame) {
        count_plaintext(server_.counts, address_);
        had_frame_ = true;
        input_ = Input::kFrames;
        server_.limiter.add_client();
        deadline_ = kNever;
    }
    // Only an incomplete frame can be left, so nothing is delivered here.
    if (!image.received.empty()) handle_input(image.received);
    if (!image.unsent.empty()) append(image.unsent);
    start();
}

}  // namespace zabd::net
