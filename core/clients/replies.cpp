#include "core/clients/replies.hpp"

#include <algorithm>
#include <string>

namespace zabd::core {
namespace {

void count_latency(Traffic& traffic, std::uint64_t ms) {
    traffic.latency_ms_min = traffic.requests == 0 ? ms : std::min(traffic.latency_ms_min, ms);
    traffic.latency_ms_max = std::max(traffic.latency_ms_max, ms);
    traffic.latency_ms_sum += ms;
    ++traffic.requests;
}

}  // namespace

void Replies::send_connect_reply(Client& client, wire::ConnectReply reply, Outputs& out) {
    if (client.wide_xids) reply.protocol_version = wire::kProtocolXid64;
    if (client.has_read_only_flag) reply.read_only = client.connected_read_only;
    wire::FrameWriter writer(out.bytes);
    wire::encode(writer.encoder(), reply);
    writer.finish();
    send_as_is(client, writer.begin(), out, 1);
}

void Replies::send_missed_event(Client& client, Zxid zxid, wire::EventType type, std::string_view path, Outputs& out) {
    wire::FrameWriter writer(out.bytes);
    write_event(type, path, zxid, writer);
    send(client, writer.begin(), out);
}

void Replies::send_header(Client& client, const Request& request, Zxid zxid, wire::ErrorCode error, Outputs& out) {
    wire::ReplyWriter writer(out.bytes);
    send_reply(client, writer, {{request.header.xid, zxid, error}, request.since}, out);
}

void Replies::send_reply(Client& client, wire::ReplyWriter& writer, const Answered& answered, Outputs& out) {
    const auto size = writer.finish_reply(answered.header, answered.keep_body);
    send(client, writer.begin(), out);
    count_reply(client, answered, size - wire::kFramePrefixBytes, out);
}

void Replies::count_reply(Client& client, const Answered& answered, std::size_t reply_bytes, Outputs& out) {
    core_.work.add(Work::kItem);
    auto& status = core_.status;
    const auto bytes = static_cast<std::int64_t>(reply_bytes);
    status.reply_bytes_last = bytes;
    status.reply_bytes_min = status.reply_bytes_min < 0 ? bytes : std::min(status.reply_bytes_min, bytes);
    status.reply_bytes_max = std::max(status.reply_bytes_max, bytes);
    status.counters.reply_bytes += static_cast<std::uint64_t>(bytes);
    const auto latency_ms = core_.ms_since(answered.since);
    count_latency(status.traffic, latency_ms);
    (is_write(answered.op) ? status.counters.write_latency : status.counters.read_latency).add(latency_ms);
    latency_ms_max_.add(core_.now.monotonic, latency_ms);
    count_latency(client.status.traffic, latency_ms);
    client.status.latency_ms_last = latency_ms;
    client.status.responded_last = core_.now.monotonic;
    client.status.zxid_last = answered.header.zxid;
    const auto slow = static_cast<std::uint64_t>(core_.options.slow_request.count());
    if (slow != 0 && latency_ms >= slow) report_slow(client, answered, Millis(latency_ms), out);
}

/// For a write, reports where its time went on this server. All other requests only waited for their turn, or for a
/// leader.
void Replies::report_slow(const Client& client, const Answered& answered, Millis took, Outputs& out) {
    std::string text = "op=";
    text += wire::name_of(answered.op);
    const auto stage = [&](std::string_view name, Millis time) {
        text.append(" ").append(name).append("_ms=").append(std::to_string(time.count()));
    };
    stage("took", took);
    const auto& times = core_.log_times.of_applied();
    const bool logged = is_write(answered.op) && times.zxid == answered.header.zxid;
    const auto released = lock_delay_.end();
    const bool held = answered.since < released && released <= (logged ? times.logged : core_.now.monotonic);
    if (held) stage("lock_delay", released - answered.since);
    if (logged) {
        stage("queue", times.logged - (held ? released : answered.since));
        stage("fsync", times.durable - times.logged - times.delayed);
        stage("quorum", core_.now.monotonic - times.durable);
        if (times.delayed.count() != 0) stage("checkpoint", times.delayed);
        const auto& changes = core_.machine().changes();
        if (!changes.triggers.empty()) text.append(" path=").append(changes.triggers.front().path);
    }
    out.items.emplace_back(Event{Event::Kind::kSlowRequest, client.session, answered.header.zxid, std::move(text)});
}

void Replies::send(Client& client, std::size_t begin, Outputs& out, std::size_t frames) {
    if (client.wide_xids) [[unlikely]]
        client.wide_xids->widen(out.bytes, begin);
    send_as_is(client, begin, out, frames);
}

void Replies::send_as_is(Client& client, std::size_t begin, Outputs& out, std::size_t frames) {
    ZABD_ASSERT(client.phase != Client::Phase::kClosing);
    const auto size = out.bytes.size() - begin;
    core_.status.traffic.sent += frames;
    client.status.traffic.sent += frames;
    client.unsent.bytes_ += size;
    buffers_.add(size);
    core_.work.add(Work::of_bytes(size));
    auto* last = out.items.empty() ? nullptr : std::get_if<SendToClient>(&out.items.back());
    const bool continues = last && last->connection == client.id && last->begin + last->size == begin;
    if (continues) {
        last->size += size;
        return;
    }
    out.items.emplace_back(SendToClient{client.id, begin, size});
}

void Replies::send_some_events(Client& client, Outputs& out) {
    const auto begin = out.bytes.size();
    const auto frames = events_.drain_oldest(client, out.bytes);
    if (frames != 0) send(client, begin, out, frames);
}

// --- send buffers ----------------------------------------------------------------------------------------------------

/// The shell is asked when half of the buffer is used, so that a client that reads never has to wait for its answer.
bool Replies::await_buffer_space(Client& client, Outputs& out) const {
    if (!std::exchange(client.unsent.awaits_socket_, true)) out.items.emplace_back(AwaitSent{client.id});
    return has_buffer_space(client);
}

/// Small answers pass even when the buffers are full, but only as many as Admission may have promised.
std::size_t Replies::reply_bytes_allowed(const Client& client) const {
    const auto small = core_.options.large_answer_bytes;
    const bool below_limit =
        client.unsent.bytes_ < std::max(buffer_bytes_max(), core_.options.send_buffer_bytes) + small;
    return std::max(std::min(buffers_.free_bytes(), buffers_.answer_bytes_max()), below_limit ? small : 0);
}

void Replies::note_sent(Client& client, std::size_t bytes) {
    client.unsent.bytes_ -= std::min(bytes, client.unsent.bytes_);  // a predecessor may have left some
    client.unsent.awaits_socket_ = false;
}

// --- closing ---------------------------------------------------------------------------------------------------------

void Replies::close(Client& client, Outputs& out) {
    if (client.phase == Client::Phase::kClosing) return;
    // It gets the rest when it sets its watches again.
    while (client.unsent.has_events() && core_.machine().is_consistent() && core_.work.left() &&
           poll_buffer_space(client, out))
        send_some_events(client, out);
    note_closed(client);
    out.items.emplace_back(CloseClient{client.id});
}

void Replies::note_closed(Client& client) {
    ZABD_ASSERT(client.phase != Client::Phase::kClosing);
    client.phase = Client::Phase::kClosing;
    events_.drop(client);
    buffers_.forget(client.id);
    closed_.push_back(client.id);
}

void Replies::disconnect(SessionId session, Outputs& out) {
    auto* owner = connections_.owner_of(session);
    if (!owner) return;
    close(*owner, out);
    connections_.disown(session);
}

void Replies::close_slowest_consumer(Outputs& out) {
    if (events_.bytes() <= core_.event_bytes_max()) return;
    auto* client = events_.furthest_behind();
    if (!client || client->turn.scheduled() ||
        core_.now.monotonic - client->unsent.oldest_events().since <= kEventsLate)
        return;
    out.items.emplace_back(client->hit(Limit::kNotReading));
    close(*client, out);
}

}  // namespace zabd::core
