#include "core/clients/clients.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

namespace zabd::core {

Clients::Clients(const CoreContext& core, PipelineThrottle throttle, const MemberRole& role, RequestRouter& router)
    : core_(core),
      throttle_(throttle),
      role_(role),
      router_(router),
      scheduler_(core, connections_),
      lock_delay_(core),
      replies_(core, connections_, watch_table_, lock_delay_),
      audit_(core),
      loads_(core),
      tenant_queries_(core, connections_.all(), watch_table_, loads_),
      limiter_(core, connections_.all(), watch_table_),
      watches_(core, watch_table_, limiter_),
      lock_queues_(core, watches_),
      replay_buffer_(core.options.event_history_bytes_max, core.zxid_applied()),
      feeds_(core, {role, connections_, [this](Client& client) { scheduler_.wake(client); }, replies_, limiter_,
                    watches_, replay_buffer_}),
      snapshots_(core, limiter_),
      subtrees_(feeds_, snapshots_),
      reader_(core, watches_, lock_queues_, subtrees_, replay_buffer_, loads_, tenant_queries_, replies_),
      lookups_(core, limiter_, loads_, replies_, subtrees_, feeds_),
      availability_(core, role),
      credentials_(core, role, router, connections_, replies_),
      authentication_(core, replies_, audit_, credentials_),
      order_(core, role, router, connections_, availability_, limiter_, reader_, replies_, scheduler_),
      handshakes_(core, role, router, connections_, availability_, limiter_, credentials_, order_, replies_),
      dispatcher_(core, role, availability_, authentication_, handshakes_, limiter_, loads_, order_, replies_),
      admission_(core, throttle, role, router, availability_, limiter_, lock_delay_, order_, replies_, scheduler_),
      sharing_(core, connections_, scheduler_, admission_) {}

// --- the path of a frame ---------------------------------------------------------------------------------------------

Clients::FollowUpWork Clients::on(const ClientFrame& input, Outputs& out) {
    using enum Client::Phase;
    auto* found = connections_.find(input.connection);
    if (!found || found->phase == kClosing) return FollowUpWork::kNone;
    auto& client = *found;
    auto frame = input.frame;
    ++core_.status.traffic.received;
    ++client.status.traffic.received;
    if (client.wide_xids) [[unlikely]] {
        client.wide_xids->narrow(frame, narrowed_);
        frame = narrowed_;
    } else if (client.phase == kNew && client.held.empty()) {
        handshakes_.preview(client, frame);
    }
    handshakes_.note_heard(client, out);

    const bool was_open = client.phase == kOpen;
    const bool in_time = was_open || !availability_.wait_expired(client);
    const bool admitted = in_time && admission_.admit(client, frame, out);
    const bool at_once = admitted || (in_time && is_ping(frame) && dispatcher_.ping_may_overtake(client, out));
    if (at_once) {
        sharing_.note_bypass(client);
        dispatcher_.execute(client, frame, core_.now.monotonic, out);
    } else {
        keep_alive(client, out);
        if (availability_.wait_expired(client)) {
            replies_.close(client, out);
            return FollowUpWork::kAny;
        }
        admission_.hold(client, frame);
    }
    if (client.queued() != 0) admission_.update_pause(client, out);
    const bool ordinary = at_once && was_open && !client.pending.has_barrier() &&
                          client.login != Client::Login::kChecking && role_.serving() && !replies_.has_closed();
    return ordinary ? FollowUpWork::kNone : FollowUpWork::kAny;
}

/// Backpressure: if watch events arise faster than we can send them, transactions are applied more slowly, which
/// narrows the window. A slow consumer does not cause that: with a full send buffer it gets no turn.
void Clients::serve_clients(Outputs& out) {
    const bool crowded = replies_.events().bytes() > core_.event_bytes_max() / 2;
    const auto serve = [&](Client& client) {
        if (client.unsent.has_events() && replies_.has_buffer_space(client))
            events_late_ =
                events_late_ || crowded || core_.now.monotonic - client.unsent.oldest_events().since > kEventsLate;
        const bool more = serve_client(client, out);
        admission_.update_pause(client, out);
        return more;
    };
    if (!sharing_.run_turns(serve)) return;
    const bool late = std::exchange(events_late_, false);
    turns_left_over_ = sharing_.has_turns();
    throttle_.set_pace(!late || !turns_left_over_ ? Pace::kFull : crowded ? Pace::kNone : Pace::kOnePerStep);
}

bool Clients::serve_woken_clients(Outputs& out) {
    if (!sharing_.has_turns()) turns_left_over_ = false;  // the credit that they waited for may have been used
    if (!sharing_.has_turns() || turns_left_over_) return false;
    serve_clients(out);
    return !turns_left_over_ && !core_.work.interrupted();
}

bool Clients::serve_client(Client& client, Outputs& out) {
    if (client.lookup) {
        if (client.phase != Client::Phase::kClosing) lookups_.serve(client, out);
        return client.phase != Client::Phase::kClosing && !client.due_feeds.empty();
    }
    if (!client.pending.empty() && !order_.answer_ready(client, out)) return true;
    do {
        if (client.unsent.has_events()) {
            if (!replies_.poll_buffer_space(client, out)) return false;
            replies_.send_some_events(client, out);
            continue;
        }
        const bool fed = !client.due_feeds.empty() && feeds_.send_next(client, out);
        auto held = admission_.admit_held(client, out);
        if (!held && client.held.has_ping() && dispatcher_.ping_may_overtake(client, out))
            held = admission_.take_ping(client);
        if (held) dispatcher_.execute(client, held->frame, held->since, out);
        if (!held && (!fed || client.due_feeds.empty())) return false;
    } while (sharing_.turn_continues());
    return client.wants_turn();
}

void Clients::wake_if_waiting(Client& client) {
    if (client.wants_turn()) scheduler_.wake(client);
}

void Clients::release_closed(Outputs& out) {
    for (const auto connection : replies_.take_closed()) {
        auto& client = connections_.at(connection);
        admission_.release(client);
        credentials_.release(client);
        order_.release(client, out);
        availability_.forget(connection);
        feeds_.drop(connection);
        snapshots_.drop(connection);
        watches_.drop(connection);
        limiter_.leave(connection);
        if (client.lookup) connections_.remove(client);
    }
}

// --- signs of life ---------------------------------------------------------------------------------------------------

void Clients::keep_alive(Client& client, Outputs& out) {
    if (client.phase != Client::Phase::kOpen && client.phase != Client::Phase::kResuming) return;
    handshakes_.note_heard(client, out);
    availability_.touch(client);
}

/// A client with a full send buffer is paused because it reads slowly. It must show that it is alive by reading.
void Clients::keep_paused_alive(Outputs& out) {
    if (core_.now.monotonic < keep_alive_at_) return;
    keep_alive_at_ = core_.now.monotonic + core_.options.sessions.timeout_min / 16;
    for (const auto connection : admission_.paused())
        if (auto& client = connections_.at(connection); replies_.has_buffer_space(client)) keep_alive(client, out);
}

void Clients::on(const ClientUnread& unread, Outputs& out) {
    if (auto* client = connections_.find(unread.connection)) keep_alive(*client, out);
}

// --- other inputs ----------------------------------------------------------------------------------------------------

void Clients::on(const ClientOpened& opened, Outputs& out) {
    auto& client = connections_.add(opened.connection);
    client.attached_at = core_.zxid_applied();
    client.identities.assign(opened.identities.begin(), opened.identities.end());
    client.is_local = !opened.identities.empty();
    if (client.identities.empty()) client.identities.push_back({"ip", std::string(opened.address)});
    client.status.connection = opened.connection;
    client.status.address = opened.address;
    client.status.port = opened.port;
    client.status.established = core_.now.wall;
    credentials_.add_local(client, opened, out);
}

void Clients::on(const Lookup& lookup, Outputs& out) {
    on(lookup.client, out);
    auto& client = connections_.at(lookup.client.connection);
    lookups_.begin(client, lookup);
    scheduler_.wake(client);
}

void Clients::on(const EndLookupWait& end, Outputs&) {
    if (auto* client = connections_.find(end.connection)) lookups_.end_wait(*client);
}

void Clients::on(const ClientCertificate& presented, Outputs& out) {
    auto* client = connections_.find(presented.connection);
    if (!client || client->phase == Client::Phase::kClosing) return;
    authentication_.add_certificate(*client, presented.subject);
    if (presented.certificate) credentials_.add_certificate(*client, *presented.certificate, out);
}

void Clients::finish_login(ConnectionId connection, bool passed, Outputs& out) {
    auto* client = connections_.find(connection);
    if (!client || client->phase == Client::Phase::kClosing) return;
    if (authentication_.token_synced(*client, passed, out) == Authentication::Verdict::kClose)
        return replies_.close(*client, out);
    order_.resume(*client, out);
}

void Clients::on(const SaslTokenChecked& checked, Outputs& out) {
    auto* client = connections_.find(checked.connection);
    if (!client || client->phase == Client::Phase::kClosing) return;
    if (authentication_.token_checked(*client, checked, out) == Authentication::Verdict::kClose)
        return replies_.close(*client, out);
    order_.resume(*client, out);
}

void Clients::on(const SentToClient& sent, Outputs& out) {
    auto* client = connections_.find(sent.connection);
    if (!client) return;
    Replies::note_sent(*client, sent.bytes);
    wake_if_waiting(*client);
    if (client->held.paused()) keep_alive(*client, out);
}

void Clients::on(const SendBufferUse& use, Outputs&) {
    replies_.buffers().set_use(use);
    for (const auto connection : replies_.buffers().take_woken()) scheduler_.wake(connection);
}

void Clients::on(const SendBuffersFull& buffers, Outputs&) {
    replies_.buffers().set_full(buffers.full);
    for (const auto connection : replies_.buffers().take_woken()) scheduler_.wake(connection);
}

void Clients::on(const HotRestarting& restart, Outputs&) {
    admission_.set_hot_restarting(restart.now);
    replies_.set_hot_restarting(restart.now);
    lock_queues_.set_hot_restarting(restart.now);
    feeds_.set_hot_restarting(restart.now);
    queue_lock_events(core_.zxid_applied());
    for (auto& [id, client] : connections_.all()) wake_if_waiting(client);
}

void Clients::on(const ClientClosed& closed, Outputs& out) {
    auto* client = connections_.find(closed.connection);
    if (!client) return;
    if (client->phase != Client::Phase::kClosing) {
        if (client->session != SessionId::kNone) ++core_.status.counters.connections_dropped;
        replies_.note_closed(*client);
    }
    release_closed(out);
    credentials_.closed(*client);
    connections_.remove(*client);
}

void Clients::on(const ResetStatistics& reset, Outputs&) {
    for (auto& [id, client] : connections_.all()) {
        auto& status = client.status;
        status.traffic = {};
        status.last_op = wire::OpCode::kNotification;
        status.last_xid = -1;
        status.zxid_last = kZxidUnknown;
        status.responded_last = {};
        status.latency_ms_last = 0;
    }
    if (reset.connections_only) return;
    core_.status.traffic = {};
    loads_.reset_paths();
    core_.status.reply_bytes_last = core_.status.reply_bytes_min = core_.status.reply_bytes_max = -1;
}

// --- hot restart -----------------------------------------------------------------------------------------------------

std::optional<ClientImage> Clients::image_of(ConnectionId connection) const {
    const auto found = connections_.all().find(connection);
    if (found == connections_.all().end()) return std::nullopt;
    auto image = found->second.image();
    if (image) image->watches = watches_.image_of(connection);
    return image;
}

/// The session is revalidated like those of all connected clients, as soon as there is a leader.
void Clients::on(const ClientInherited& inherited, Outputs& out) {
    const auto& image = inherited.image;
    on(ClientOpened{inherited.connection, image.address, static_cast<std::uint16_t>(image.port)}, out);
    auto& client = connections_.at(inherited.connection);
    client.adopt(image);
    authentication_.review_identities(client);
    credentials_.inherited(client);
    if (client.session == SessionId::kNone) return;
    connections_.make_owner(client);
    watches_.adopt(client.id, image.watches);
}

// --- the state changes -----------------------------------------------------------------------------------------------

void Clients::remember_events(const Applied& applied) {
    feeds_.applied(applied);
    if (!applied.exact) return replay_buffer_.skip_to(applied.header.zxid);
    replay_buffer_.add(applied.header.zxid, core_.machine().changes().triggers, core_.machine().state().acls);
}

void Clients::applied(const Applied& applied, Outputs& out) {
    const auto& header = applied.header;
    ZABD_ASSERT(applied.complete == (header.zxid == core_.zxid_applied()));
    if (header.type == wire::OpCode::kCreateSession) availability_.read_only().remove_reader(header.session);
    if (header.type == wire::OpCode::kCloseSession) credentials_.session_ended(header.session);
    for (auto* client : replies_.queue_events(applied)) scheduler_.wake(*client);
    lock_queues_.applied(applied);
    const auto& tenants = core_.machine().state().tenants;
    const bool changes_tenants = tenants.changed_at() == header.zxid;
    if (changes_tenants) lock_queues_.drop_all();
    if (lock_queues_.has_events()) queue_lock_events(applied.before);
    if (changes_tenants ||
        std::ranges::count(core_.machine().changes().triggers, znode::kLimitsPath, &znode::Trigger::path) != 0)
        limiter_.reload_rules(out);
    if (applied.complete) {
        auto* opened = order_.answer_write(header, out);
        if (opened) handshakes_.session_created(*opened, header.zxid, out);
    }
    if (core_.machine().state().credentials.changed_at() == header.zxid) credentials_.changed_by(header.session, out);
    if (!core_.options.audit) return;
    const bool connected = connections_.connection_of(header.session) != ConnectionId::kNone;
    audit_.own(applied, {.ours = connected, .leads = role_.leads()}, out);
}

void Clients::queue_lock_events(Zxid before) {
    if (!core_.machine().is_consistent()) return;  // the last slice of the transaction comes back here
    for (auto* client : replies_.queue_events(lock_queues_.take_events(), before)) scheduler_.wake(*client);
}

void Clients::state_replaced(Outputs& out) {
    replay_buffer_.skip_to(core_.zxid_applied());
    feeds_.state_replaced();
    snapshots_.state_replaced();
    replies_.seal_events();
    limiter_.reload_rules(out);  // the new tree must count the size of each tenant's subtree
    credentials_.review(out);
    handshakes_.state_replaced(out);
    // Only now, when the clients are closed: one that saw this zxid would not ask for the events that it has missed.
    lock_queues_.drop_all();
    queue_lock_events(core_.zxid_applied());
}

// --- time, and deferred work -----------------------------------------------------------------------------------------

void Clients::time_passed(Outputs& out) {
    sharing_.begin_batch();
    loads_.time_passed();
    availability_.time_passed();
    handshakes_.time_passed(out);
    credentials_.review(out);
    feeds_.time_passed();
    snapshots_.time_passed();
    limiter_.reload_rules(out);
    while (const auto connection = limiter_.next_woken()) scheduler_.wake(*connection);
    while (const auto connection = lock_delay_.next_woken()) scheduler_.wake(*connection);
    keep_paused_alive(out);
    // What is committed must be applied, so when memory is short, a client is disconnected. It may find another member.
    if (auto* client = watches_.eviction_candidate(connections_.all())) {
        out.items.emplace_back(client->hit(Limit::kWatchMemory));
        replies_.close(*client, out);
    }
    replies_.close_slowest_consumer(out);
    for (const auto session : availability_.read_only().expire_readers(core_.now.monotonic))
        replies_.disconnect(session, out);
    handshakes_.rotate_passwords(out);
}

std::size_t Clients::write_bytes() const {
    return std::max(order_.pending_bytes(), router_.window().bytes()) + admission_.excess_bytes();
}

Unfinished Clients::unfinished() const {
    if (lock_queues_.has_events() || feeds_.are_ending()) return Unfinished::kRequests;
    if (outstanding() == 0 && replies_.events().empty()) return Unfinished::kNothing;
    const bool only_held =
        order_.pending() == 0 && !admission_.any_awaits_credit() && !availability_.any_waits() && role_.available();
    return only_held ? Unfinished::kSlowClients : Unfinished::kRequests;
}

void Clients::check_invariants() const {
    std::size_t queued = 0;
    std::size_t pending_bytes = 0;
    for (const auto& [id, client] : connections_.all()) {
        queued += client.queued();
        pending_bytes += client.pending.frame_bytes();
        ZABD_ASSERT(client.held.paused() == admission_.paused().contains(id));
        client.pending.check_invariants();
        ZABD_ASSERT(client.phase != Client::Phase::kClosing || client.queued() == 0);
        ZABD_ASSERT(!client.unsent.has_events() || client.turn.scheduled() || client.unsent.awaits_socket());
        const bool owes_ping = client.held.has_ping() && dispatcher_.takes_pings(client) && !availability_.in_doubt();
        ZABD_ASSERT(!owes_ping || !role_.available() || client.turn.scheduled() || client.unsent.awaits_socket());
        ZABD_ASSERT(client.phase != Client::Phase::kOpening || client.pending.size() == 1);
    }
    ZABD_ASSERT(pending_bytes == order_.pending_bytes());
    ZABD_ASSERT(queued == outstanding());
    ZABD_ASSERT(!availability_.read_only().active() || !role_.serving());
    connections_.check_invariants();
    lock_queues_.check_invariants(watch_table_, connections_.all());
}

}  // namespace zabd::core
