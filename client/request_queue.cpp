#include "client/request_queue.hpp"

#include "base/assert.hpp"
#include "client/error.hpp"
#include "client/request_maker.hpp"
#include "wire/feed.hpp"
#include "wire/frame.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::client {
namespace {

constexpr std::size_t kRequestHeaderBytes = 8;
constexpr std::size_t kTrimBytes = 64 << 10;  // erase the bytes of requests with a reply only if they are this many

}  // namespace

RequestNumber RequestQueue::submit(Request&& request, std::unique_ptr<Call> call, Instant now, Instant deadline) {
    if (request.after_sync) {
        constexpr auto kSync = wire::OpCode::kSync;
        auto& guard = append(frame_of(0, kSync, wire::PathRequest{request.path}), kSync, now);
        guard.deadline = deadline;
        guard.repeatable = guard.guards_next = true;
    }
    auto& entry = append(request.frame, request.op, now);
    entry.deadline = deadline;
    entry.repeatable = request.repeatable;
    entry.inherits = request.inherits;
    entry.guarded = request.after_sync;
    entry.call = std::move(call);
    if (!request.watch.expired()) {
        entry.arming = std::make_unique<Arming>(request.watch_kind, std::move(request.path), std::move(request.watch));
    }
    return entry.number;
}

RequestNumber RequestQueue::add_internal(std::string_view frame, wire::OpCode op, Instant now) {
    return append(frame, op, now).number;
}

void RequestQueue::add_unmatched(std::string_view frame) { wire::Encoder(stream_).put_counted(frame); }

RequestQueue::Entry& RequestQueue::append(std::string_view frame, wire::OpCode op, Instant now) {
    ZABD_ASSERT(frame.size() >= kRequestHeaderBytes);
    last_xid_ = last_xid_ == std::numeric_limits<Xid>::max() ? 1 : last_xid_ + 1;
    const auto begin = base_ + stream_.size();
    wire::Encoder(stream_).put_counted(frame);
    wire::InPlaceEncoder(stream_.data() + (begin - base_) + wire::kFramePrefixBytes).put_int(last_xid_);
    return entries_.emplace_back(Entry{.number = new_number(),
                                       .begin = begin,
                                       .end = base_ + stream_.size(),
                                       .asked = now,
                                       .deadline = Instant::max(),
                                       .xid = last_xid_,
                                       .op = op});
}

std::string_view RequestQueue::to_send() const {
    return std::string_view(stream_).substr(static_cast<std::size_t>(sent_ - base_));
}

void RequestQueue::sent(std::size_t bytes) {
    sent_ += bytes;
    ZABD_ASSERT(sent_ <= base_ + stream_.size());
    trim();
}

std::string_view RequestQueue::to_send_before_inheriting() const {
    constexpr std::ptrdiff_t kSearchedMax = 4096;  // so a long backlog is not searched again for each write
    const auto unsent = to_send();
    if (unsent.empty()) return unsent;
    const auto first = std::ranges::lower_bound(entries_, sent_, {}, &Entry::begin);
    const auto end = std::find_if(first, first + std::min(kSearchedMax, entries_.end() - first),
                                  [](const Entry& entry) { return entry.inherits; });
    return end == entries_.end() ? unsent : unsent.substr(0, static_cast<std::size_t>(end->begin - sent_));
}

std::optional<RequestQueue::Queued> RequestQueue::unsent_at(std::size_t offset) const {
    if (offset >= to_send().size()) return std::nullopt;
    const auto entry = std::ranges::lower_bound(entries_, sent_ + offset, {}, &Entry::begin);
    if (entry == entries_.end() || entry->begin != sent_ + offset) return std::nullopt;
    return view_of(*entry);
}

RequestQueue::Queued RequestQueue::view_of(const Entry& entry) const {
    const auto begin = entry.begin + wire::kFramePrefixBytes;
    return {entry.number, entry.op, entry.inherits,
            std::string_view(stream_).substr(static_cast<std::size_t>(begin - base_),
                                             static_cast<std::size_t>(entry.end - begin))};
}

bool RequestQueue::is_awaited(RequestNumber number) const {
    const auto entry = std::ranges::lower_bound(entries_, number, {}, &Entry::number);
    return entry != entries_.end() && entry->number == number && entry->call;
}

bool RequestQueue::take_back_first() {
    const auto& first = entries_.front();
    if (!first.call) return false;
    auto end = first.end;
    std::size_t reads = 0;
    for (auto next = entries_.begin() + 1; end < sent_ && next != entries_.end(); ++next, ++reads) {
        const bool begins_feed = view_of(*next).frame.ends_with(wire::kSubtreeMark);
        if (next->begin != end || !next->repeatable || begins_feed) return false;
        end = next->end;
    }
    if (end != sent_) return false;
    sent_ = first.begin;
    void_replies_ = reads;
    return true;
}

RequestQueue::Answered RequestQueue::answer(std::error_code error) {
    ZABD_ASSERT(!entries_.empty());
    auto entry = std::move(entries_.front());
    entries_.pop_front();
    ZABD_ASSERT(entry.begin >= base_);
    if (entry.guards_next) {
        guard_error_ = error;
    } else if (entry.guarded) {
        if (const auto guard_error = std::exchange(guard_error_, {}); guard_error && entry.repeatable)
            error = guard_error;
    }
    return {.number = entry.number,
            .op = entry.op,
            .body = view_of(entry).frame.substr(kRequestHeaderBytes),
            .asked = entry.asked,
            .error = error,
            .call = std::move(entry.call),
            .arming = std::move(entry.arming)};
}

void RequestQueue::trim() {
    const auto keep = entries_.empty() ? sent_ : std::min(sent_, entries_.front().begin);
    ZABD_ASSERT(keep >= base_);
    const auto gone = static_cast<std::size_t>(keep - base_);
    if (gone == stream_.size()) {
        stream_.clear();
        if (stream_.capacity() > 4 * kTrimBytes) stream_.shrink_to_fit();
    } else if (gone < kTrimBytes || gone < stream_.size() / 2) {
        return;
    } else {
        stream_.erase(0, gone);
    }
    base_ = keep;
}

std::vector<RequestQueue::Cancelled> RequestQueue::cancel(const std::vector<RequestNumber>& numbers,
                                                          std::error_code error) {
    ZABD_ASSERT(std::ranges::is_sorted(numbers));
    std::vector<Cancelled> cancelled;
    std::vector<RequestNumber> unsent;
    for (const auto number : numbers) {
        const auto entry = std::ranges::lower_bound(entries_, number, {}, &Entry::number);
        if (entry == entries_.end() || entry->number != number || !entry->call) continue;
        const bool left = was_sent(*entry);
        if (!left) unsent.push_back(number);
        const bool harmless = !left && error == Errc::kOperationTimeout;
        cancelled.push_back({std::move(entry->call), harmless ? make_error_code(Errc::kNotSent) : error});
    }
    if (!unsent.empty()) {
        extract(
            [&](const Entry& entry) {
                return !was_sent(entry) &&
                       std::ranges::binary_search(unsent, entry.guards_next ? entry.number + 1 : entry.number);
            },
            Between::kKeep);
    }
    return cancelled;
}

Instant RequestQueue::find_late(Instant now, std::vector<RequestNumber>& late) const {
    return find_late_in(entries_, now, late);
}

Calls RequestQueue::take_calls() { return take_calls_of(entries_); }

void RequestQueue::abandon() {
    for (auto& entry : entries_) {
        ZABD_ASSERT(!entry.call);
        entry.arming.reset();
    }
    extract([this](const Entry& entry) { return !was_sent(entry); }, Between::kKeep);
}

RequestQueue::Rewound RequestQueue::rewind(bool retry_reads) {
    guard_error_ = {};
    void_replies_ = 0;
    const auto sent_before = std::exchange(sent_, base_);
    Rewound rewound;
    rewound.lost = extract_lost([&](const Entry& entry) {
        const bool left = entry.begin < sent_before;
        const bool resend = entry.call && (!left || (entry.repeatable && retry_reads));
        if (resend && left) ++rewound.repeated;
        return !resend;
    });
    return rewound;
}

Calls RequestQueue::expire(bool keep_reads) {
    return extract_lost([&](const Entry& entry) { return !entry.call || !entry.repeatable || !keep_reads; });
}

bool RequestQueue::arms(std::string_view path, const EventRouter& router) const {
    return std::ranges::any_of(entries_, [&](const Entry& entry) {
        return entry.arming && entry.arming->path == path && router.listens(entry.arming->sink.lock().get());
    });
}

Calls RequestQueue::extract(const Condition& which, Between between) {
    Calls taken;
    std::deque<Entry> kept;
    std::string stream;
    auto copied_to = base_;
    const auto copy_up_to = [&](std::uint64_t end) {
        stream.append(stream_, static_cast<std::size_t>(copied_to - base_), static_cast<std::size_t>(end - copied_to));
        copied_to = end;
    };
    const auto copy_between_up_to = [&](std::uint64_t end) {
        ZABD_ASSERT(copied_to <= end);
        between == Between::kKeep ? copy_up_to(end) : void(copied_to = end);
    };
    for (auto& entry : entries_) {
        copy_between_up_to(entry.begin);
        if (which(entry)) {
            ZABD_ASSERT(!was_sent(entry));  // a request that was sent in part must be sent completely
            copied_to = entry.end;
            if (entry.call) taken.push_back(std::move(entry.call));
            continue;
        }
        const auto begin = base_ + stream.size();
        copy_up_to(entry.end);
        entry.begin = begin;
        entry.end = base_ + stream.size();
        kept.push_back(std::move(entry));
    }
    copy_between_up_to(base_ + stream_.size());
    stream_ = std::move(stream);
    entries_ = std::move(kept);
    return taken;
}

Calls RequestQueue::extract_lost(const Condition& lost) {
    ZABD_ASSERT(sent_ == base_);
    return extract(
        [&](const Entry& entry) {
            const auto* decisive = entry.guards_next ? guarded_by(entry) : &entry;
            return !decisive || lost(*decisive);
        },
        Between::kDrop);
}

const RequestQueue::Entry* RequestQueue::guarded_by(const Entry& guard) const {
    ZABD_ASSERT(guard.guards_next);
    const auto next = std::ranges::lower_bound(entries_, guard.number + 1, {}, &Entry::number);
    return next != entries_.end() && next->guarded && next->number == guard.number + 1 ? &*next : nullptr;
}

}  // namespace zabd::client
