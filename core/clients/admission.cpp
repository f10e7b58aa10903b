#include "core/clients/admission.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace zabd::core {
namespace {

constexpr std::size_t kHeldMax = 128;
/// FairQueue divides each cost by the number of clients, and that must not round to nothing.
constexpr std::uint64_t kUnitsPerByte = 1024;

bool accepts_frames(const Client& client) {
    return (client.phase == Client::Phase::kOpen || client.phase == Client::Phase::kNew) && !client.pending.has_lost();
}

}  // namespace

// --- frames ----------------------------------------------------------------------------------------------------------

bool Admission::admit(Client& client, std::string_view frame, Outputs& out) {
    return client.held.empty() && !client.unsent.has_events() && scheduler_.may_bypass(client) &&
           (core_.work.left() || client.phase == Client::Phase::kNew) && may_execute(client, frame, out);
}

void Admission::hold(Client& client, std::string_view frame) {
    auto& held = client.held;
    held.queue_.push_back({core_.now.monotonic, std::string(frame), is_ping(frame)});
    if (held.queue_.back().ping) ++held.pings_;
    set_held_bytes(held, held.bytes_ + frame.size());
    ++frames_held_;
    core_.meter.held(frames_held_);
    if (held.size() == 1) scheduler_.wake(client);
}

std::optional<HeldFrame> Admission::admit_held(Client& client, Outputs& out) {
    auto& held = client.held;
    if (held.empty() || !may_execute(client, held.front().frame, out)) return std::nullopt;
    return take_front(held);
}

HeldFrame Admission::take_ping(Client& client) {
    ZABD_ASSERT(client.held.has_ping());
    auto& queue = client.held.queue_;
    const auto ping = std::ranges::find_if(queue, &HeldFrame::ping);
    std::ranges::rotate(queue.begin(), ping, ping + 1);
    return take_front(client.held);
}

HeldFrame Admission::take_front(HeldFrames& held) {
    if (held.front().ping) --held.pings_;
    set_held_bytes(held, held.bytes_ - held.front().frame.size());
    ZABD_ASSERT(frames_held_ != 0);
    --frames_held_;
    return held.queue_.pop_front();
}

void Admission::release(Client& client) {
    set_held_bytes(client.held, 0);
    ZABD_ASSERT(frames_held_ >= client.held.size());
    frames_held_ -= client.held.size();
    client.held = {};
    lock_delay_.forget(client.id);
    paused_.erase(client.id);
}

// --- what a frame waits for ------------------------------------------------------------------------------------------

bool Admission::may_execute(Client& client, std::string_view frame, Outputs& out) {
    if (!accepts_frames(client)) return false;
    if (!availability_.answers(client)) {
        availability_.wait(client);
        return false;
    }
    if (client.phase == Client::Phase::kNew) return may_connect(client, out);
    if (client.login == Client::Login::kChecking) return false;  // it may need the identity
    if (!replies_.poll_buffer_space(client, out)) return false;

    const auto request = parse_request(frame, {});
    if (!request) return true;
    ReadSize size;
    if (is_write(request->header.op)) {
        if (lock_delay_.holds(client.id, *request) || !may_write(client, request->header.op, frame.size()))
            return false;
    } else if (!client.pending.empty() || replies_.buffers().are_short() || limiter_.counts_bytes()) {
        size = size_of(*request, core_, client);
        if (!may_answer(client, *request, size)) return false;
    }
    if (!limiter_.any()) return true;
    if (hot_restarting_) {
        limiter_.skip_throttle(client.id);
        return true;
    }
    return limiter_.admits_request(client, *request, size.answer, out);
}

bool Admission::writes_suspended() const {
    return !core_.pipeline.may_prepare() && role_.available() && !role_.accepts_writes();
}

bool Admission::may_connect(Client& client, Outputs& out) {
    const bool waited = client.held.awaits_credit_;
    if (may_write(client, wire::OpCode::kCreateSession, 0)) return true;
    if (client.held.awaits_credit_ && !waited) out.items.emplace_back(client.hit(Limit::kInFlight));
    return false;
}

bool Admission::may_write(Client& client, wire::OpCode op, std::size_t bytes) {
    if (writes_suspended()) {
        availability_.wait(client);
        return false;
    }
    if (!order_.may_queue_write(client)) return false;
    if (hot_restarting_) return true;
    const bool priority = WriteWindow::has_priority(op);
    const auto cost = priority ? 0 : WriteWindow::cost_of(bytes);
    const bool is_next = priority || credit_queue_.empty() || (grant_ && grant_->spent <= grant_->quantum);
    const bool has_space = priority || !role_.leads() || throttle_.ask_for_log_space(bytes);
    if (!is_next || !has_space || !router_.window().admits(op)) {
        await_credit(client, cost);
        return false;
    }
    if (grant_) grant_->spent += cost;
    return true;
}

bool Admission::may_answer(const Client& client, const Request& request, ReadSize size) {
    const bool queues = !client.pending.empty() && is_answered_here(request.header.op);
    if (queues && !order_.may_queue_read(client, size.total())) return false;
    return replies_.buffers().admits(client.id, size.answer);
}

// --- credit ----------------------------------------------------------------------------------------------------------

void Admission::await_credit(Client& client, std::uint64_t cost) {
    if (grant_) {
        grant_->next_cost = cost;
    } else if (!client.held.awaits_credit_) {
        credit_queue_.add(client.id, client.held.credit_finish_, cost * kUnitsPerByte);
    }
    client.held.awaits_credit_ = true;
}

/// Only bytes beyond a client's usual allowance count as excess. The allowance includes one more read, because
/// PauseClient takes effect only after the current one. Otherwise many clients with small writes would use up the
/// memory that the shell needs to read a large request.
void Admission::set_held_bytes(HeldFrames& held, std::size_t bytes) {
    const auto excess = bytes - std::min<std::size_t>(bytes, 3 * core_.memory_left.client_bytes);
    ZABD_ASSERT(excess_bytes_ >= held.excess_bytes_);
    excess_bytes_ = excess_bytes_ - std::exchange(held.excess_bytes_, excess) + excess;
    held.bytes_ = bytes;
}

/// A quantum has several writes, which saves system calls. All quanta together are less than the smallest window.
void Admission::begin_grant(Client& client) {
    ZABD_ASSERT(!grant_);
    client.held.awaits_credit_ = false;
    grant_ = Grant{.quantum = core_.options.write_window_bytes / 4 / (credit_queue_.size() + 1)};
}

void Admission::end_grant(Client& client, const FairQueue::Turn& turn) {
    ZABD_ASSERT(turn.connection == client.id);
    ZABD_ASSERT(grant_);
    const auto grant = *std::exchange(grant_, std::nullopt);
    client.held.credit_finish_ = credit_queue_.served(turn, grant.spent * kUnitsPerByte);
    if (grant.next_cost) credit_queue_.add(client.id, client.held.credit_finish_, *grant.next_cost * kUnitsPerByte);
}

// --- pauses ----------------------------------------------------------------------------------------------------------

/// Large writes may wait long for credit. While there is memory we read on, to answer the pings after them.
bool Admission::queue_is_full(const Client& client) const {
    const auto& options = core_.options;
    const auto& held = client.held;
    const bool reads_on = held.awaits_credit_ && excess_bytes_ < core_.in_flight_bytes_max() / 2;
    return client.queued() > options.outstanding_max || held.size() > kHeldMax ||
           (held.bytes_ > core_.memory_left.client_bytes && !reads_on) ||
           held.bytes_ + client.pending.read_frame_bytes() > options.client_queue_bytes_max;
}

void Admission::update_pause(Client& client, Outputs& out) {
    const bool pause = queue_is_full(client);
    if (client.phase == Client::Phase::kClosing || std::exchange(client.held.paused_, pause) == pause) return;
    if (pause) {
        paused_.insert(client.id);
    } else {
        paused_.erase(client.id);
    }
    out.items.emplace_back(PauseClient{client.id, pause});
}

}  // namespace zabd::core
