#include "base/host_port.hpp"
#include "net/connections.hpp"
#include "tls/first_byte.hpp"

#include <boost/asio/post.hpp>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr std::size_t kSpareBufferBytesMax = 64 << 10;  // larger buffers are freed instead of reused
constexpr std::size_t kSpareBuffersMax = 256;
constexpr std::size_t kFramesPerHint = 32;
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

void count_plaintext(ConnectionFigures& counts, std::string_view address) {
    ++(is_loopback(address) ? counts.plaintext_local : counts.plaintext_remote);
}

}  // namespace

void Connection::wait_for_input() {
    if (!wants_input()) return;
    if (socket_.stream().more() && !std::exchange(read_posted_, true)) {
        asio::post(server_.io, [self = shared_from_this()] {
            self->read_posted_ = false;
            (void)self->on_readable();  // with TLS it reads by itself
        });
    }
    watch(EPOLLIN, true);
}

void Connection::watch(std::uint32_t event, bool on) {
    if (!socket_.watch(event, on)) asio::post(server_.io, [self = shared_from_this()] { self->close_now(); });
}

bool Connection::on_ready(std::uint32_t events) {
    if ((events & (EPOLLERR | EPOLLHUP)) != 0) {
        if (state_ == State::kOpen && (paused_ || awaits_room_)) return close_now(), false;
        watch(EPOLLHUP, false);
        events |= EPOLLIN | EPOLLOUT;
    }
    if (socket_.watches(events & EPOLLOUT)) {
        watch(EPOLLOUT, false);
        write();
    }
    return socket_.watches(events & EPOLLIN) && on_readable();
}

bool Connection::on_readable() {
    if (!wants_input() || !has_frame_room()) {
        watch(EPOLLHUP, state_ == State::kOpen && (paused_ || awaits_room_));  // keeps the socket in the epoll set
        return watch(EPOLLIN, false), false;
    }
    if (server_.options.tls_on_plain_port && begins_with_tls()) return begin_tls(), false;
    if (!socket_.encrypted()) return true;
    error_code failure;
    const auto size = socket_.stream().read_some(std::span(server_.read_buffer).first(read_bytes_max()), failure);
    on_read({server_.read_buffer.data(), size}, failure);
    return false;
}

void Connection::on_read(std::string_view bytes, const error_code& failure) {
    if (state_ == State::kClosed) return;  // because of what an earlier client of the batch sent
    if (failure == asio::error::eof) {
        peer_finished_ = true;
        return state_ == State::kLingering ? close_now() : begin_close();
    }
    if (failure && failure != asio::error::would_block) return close_now();
    if (state_ == State::kOpen && !bytes.empty()) handle_input(bytes);
    wait_for_input();
}

/// No word and no frame that is short enough begins as a handshake does.
bool Connection::begins_with_tls() {
    if (state_ != State::kOpen || input_ != Input::kStart || !start_.empty() || socket_.encrypted()) return false;
    return tls::first_byte(socket_.descriptor()) == tls::FirstByte::kHandshake;
}

void Connection::begin_tls() {
    if (!server_.admission.enter_handshake()) {
        ++server_.counts.rejected;
        server_.events.on_refused({.reason = Refusal::Reason::kFull, .address = address_});
        return close_now();
    }
    shaking_hands_ = true;
    server_.options.tls->accept(
        socket_.descriptor(), {.timeout = server_.options.first_frame_timeout, .hosts = {address_}},
        [self = shared_from_this(), &io = server_.io](tls::Handshake handshake) {
            asio::post(
                io, [self, handshake = std::move(handshake)]() mutable { self->on_handshake(std::move(handshake)); });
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
    for (const auto& spelling : handshake.stream->peer_subject()) server_.events.on_certificate(id_, spelling);
    server_.schedule_turn();
    socket_.stream().encrypt(std::move(handshake.stream));
    wait_for_input();
}

void Connection::end_handshake() {
    if (std::exchange(shaking_hands_, false)) server_.admission.leave_handshake();
}

bool Connection::has_frame_room() {
    const auto bytes = splitter_.unfinished_frame_bytes();
    if (state_ != State::kOpen || room_bytes_ != 0 || bytes <= server_.read_bytes_each / 2) return true;
    awaits_room_ = true;
    server_.frame_room.ask({id_, bytes});
    server_.grant_frame_room();
    return !awaits_room_;
}

std::size_t Connection::read_bytes_max() const {
    const auto reserved = room_bytes_ - std::min(splitter_.unfinished().size(), room_bytes_);
    return std::min(reserved + server_.read_bytes_each, kBytesPerReadMax);
}

void Connection::take_frame_room(std::size_t bytes) {
    room_bytes_ = bytes;
    awaits_room_ = false;
    wait_for_input();
}

void Connection::return_frame_room() { server_.frame_room.give_back(std::exchange(room_bytes_, 0)); }

void Connection::handle_input(std::string_view bytes) {
    server_.schedule_turn();
    if (input_ == Input::kStart) return handle_start(bytes);
    handle_frames(bytes);
}

void Connection::handle_start(std::string_view bytes) {
    if (start_.empty() && !socket_.encrypted() && !adopted_) count_plaintext(server_.counts, address_);
    start_.append(bytes);
    if (start_.size() < kWordBytes) return;
    const auto word = std::string_view(start_).substr(0, kWordBytes);
    if (const auto argument_bytes = server_.events.word_argument_bytes(word)) {
        if (start_.size() < kWordBytes + *argument_bytes) return;
        input_ = Input::kDone;
        deadline_ = kNever;  // its answer may take long
        return server_.events.on_word(id_, word, std::string_view(start_).substr(kWordBytes, *argument_bytes));
    }
    input_ = Input::kFrames;
    handle_frames(std::exchange(start_, {}));
}

void Connection::handle_frames(std::string_view bytes) {
    bool began_here = !splitter_.mid_frame();
    splitter_.feed(bytes);
    for (std::size_t count = 0; const auto frame = splitter_.next(); ++count) {
        if (count % kFramesPerHint == 0 && !splitter_.ahead().empty())
            server_.events.on_frames_ahead(splitter_.ahead());
        began_here = had_frame_ = true;
        if (room_bytes_ != 0) return_frame_room();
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
    mark_dirty();
}

void Connection::mark_dirty() {
    if (std::exchange(dirty_, true)) return;
    server_.dirty.push_back(id_);
    server_.schedule_turn();
}

std::string_view Connection::plain_output() const {
    const bool plain = !shaking_hands_ && !socket_.encrypted();
    return plain && server_.writing && !socket_.watches(EPOLLOUT) ? outbox_.waiting() : std::string_view();
}

void Connection::write() {
    if (shaking_hands_) return close_now();  // nothing can be said to the client yet
    if (!server_.writing) {
        if (state_ == State::kClosing) (void)socket_.stream().finish_sending(), close_now();
        return;
    }
    if (socket_.watches(EPOLLOUT)) return;
    while (!outbox_.empty()) {
        error_code error;
        const auto size = socket_.stream().write_some(outbox_.waiting(), error);
        if (error == asio::error::would_block) return watch(EPOLLOUT, true);
        if (error) return close_now();
        on_written(size);
    }
    return_buffer();
    if (state_ == State::kClosing) return linger();
    wait_for_input();
}

void Connection::on_written(std::size_t bytes) {
    outbox_.consume(bytes);
    server_.queued_total -= bytes;
    stalled_since_ = kNever;
    sent_bytes_ += bytes;
    if (awaits_sent_) await_sent();
    if (state_ == State::kClosing) deadline_ = server_.after(server_.options.close_timeout);
}

void Connection::await_sent() {
    awaits_sent_ = sent_bytes_ == 0;
    if (awaits_sent_) return;
    server_.sent.emplace_back(id_, std::exchange(sent_bytes_, 0));
    server_.schedule_turn();
}

void Connection::return_buffer() {
    if (!outbox_.owns_buffer()) return;
    auto buffer = outbox_.release();
    if (buffer.capacity() <= kSpareBufferBytesMax && server_.spare_buffers.size() < kSpareBuffersMax)
        server_.spare_buffers.push_back(std::move(buffer));
}

void Connection::set_reading(bool reading) {
    paused_ = !reading;
    wait_for_input();
}

void Connection::resume() {
    if (!outbox_.empty() && state_ != State::kLingering) mark_dirty();
    wait_for_input();
}

void Connection::begin_close() {
    if (state_ != State::kOpen) return;
    state_ = State::kClosing;
    deadline_ = server_.after(server_.options.close_timeout);
    mark_dirty();
}

void Connection::close_soon() {
    if (state_ == State::kLingering) return close_now();
    begin_close();
}

void Connection::linger() {
    if (!socket_.stream().finish_sending() || peer_finished_) return close_now();
    state_ = State::kLingering;
    deadline_ = server_.after(server_.done ? std::chrono::milliseconds{0} : server_.options.linger_timeout);
    server_.lingering.insert(shared_from_this());
    server_.retire(id_);
    wait_for_input();
}

void Connection::close_now() {
    const auto self = shared_from_this();
    const auto before = std::exchange(state_, State::kClosed);
    if (before == State::kClosed) return;
    socket_.close();
    server_.queued_total -= outbox_.size();
    outbox_ = {};
    end_handshake();
    return_frame_room();
    if (before != State::kLingering) server_.retire(id_);
    server_.forget(self);
}

void Connection::close_if_overdue() {
    const bool kept_waiting = state_ == State::kOpen && had_frame_ && !wants_input();
    if (kept_waiting && awaits_room_ && !paused_) server_.events.on_unread(id_), server_.schedule_turn();
    if (kept_waiting && deadline_ != kNever) deadline_ = server_.after(server_.options.frame_timeout);
    if (state_ == State::kOpen && !had_frame_ && server_.now > deadline_) ++server_.counts.expired;
    if (has_stalled() || (server_.now > deadline_ && !outbox_.empty() && state_ == State::kClosing))
        return close_unread();
    if (state_ == State::kOpen && room_bytes_ != 0 && !kept_waiting && server_.frame_room.is_wanted())
        deadline_ = std::min(deadline_, server_.after(server_.options.write_grace / 5));
    if (server_.now <= deadline_) return;
    if (state_ == State::kOpen && room_bytes_ != 0)
        server_.events.on_refused(
            {.reason = Refusal::Reason::kSlowFrame, .address = address_, .frame_bytes = room_bytes_});
    close_now();
}

/// The kernel reports a socket as writable only when much of its buffer is free. So a slow reader would look like one
/// that does not read, unless we try.
bool Connection::has_stalled() {
    if (state_ == State::kClosed || !socket_.watches(EPOLLOUT) || !server_.writing) return false;
    watch(EPOLLOUT, false);
    write();
    if (outbox_.size() <= server_.options.write_bytes_high) return false;
    stalled_since_ = std::min(stalled_since_, server_.now);
    return server_.now - stalled_since_ > server_.options.write_grace / (server_.buffers_full ? 5 : 1);
}

void Connection::close_unread() {
    server_.unread.emplace_back(address_, outbox_.size());
    close_now();
}

void Connection::abandon() {
    state_ = State::kClosed;
    socket_.close();
}

bool Connection::is_plain_tcp() const {
    if (shaking_hands_ || socket_.encrypted()) return false;
    int family = AF_UNIX;
    socklen_t size = sizeof family;
    ::getsockopt(descriptor(), SOL_SOCKET, SO_DOMAIN, &family, &size);
    return family != AF_UNIX;
}

std::optional<ConnectionImage> Connection::take_image() {
    if (state_ != State::kOpen || input_ == Input::kDone) return std::nullopt;
    if (shaking_hands_ || socket_.encrypted()) return std::nullopt;  // the keys stay in this process
    ConnectionImage image;
    image.socket = socket_.release();
    image.ipv6 = ipv6_;
    image.had_frame = had_frame_;
    image.received = input_ == Input::kStart ? std::string_view(start_) : splitter_.unfinished();
    image.unsent = outbox_.waiting();
    return image;
}

void Connection::go_on_with(const ConnectionImage& image) {
    adopted_ = true;
    if (image.had_frame) {
        count_plaintext(server_.counts, address_);
        had_frame_ = true;
        input_ = Input::kFrames;
        deadline_ = kNever;
    }
    // Only an incomplete frame can be left, so nothing is delivered here.
    if (!image.received.empty()) handle_input(image.received);
    if (!image.unsent.empty()) append(image.unsent);
    wait_for_input();
}

}  // namespace zabd::net
