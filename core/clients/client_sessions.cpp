#include "core/clients/client_sessions.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

Millis clamped(std::int32_t wanted_ms, const Options& options) {
    return std::min(std::max(Millis(wanted_ms), options.session_timeout_min), options.session_timeout_max);
}

/// Signed, as clients send -1 for "nothing seen".
bool ahead(Zxid seen, Zxid applied, const HardState& state) {
    // What the client has seen was given up by a restore, and our next transaction will be above it.
    if (state.lineage.unused(applied) && seen.epoch() <= state.accepted_epoch) return false;
    return static_cast<std::int64_t>(seen.value) > static_cast<std::int64_t>(applied.value);
}

}  // namespace

ClientSessions::ClientSessions(const CoreContext& core, Member& member)
    : core_(core),
      member_(member),
      lease_(core, member),
      lost_writes_(core.options.sends_max),
      backlog_(core, member),
      replies_(core),
      audit_(core),
      tenants_(core, clients_, watch_table_),
      watches_(core, watch_table_, tenants_),
      events_(core, clients_, watch_table_, replies_),
      pacing_(core, member, tenants_, clients_),
      event_history_(core.options.event_history_bytes_max, core.zxid_applied()),
      session_ids_(core.options.server, core.pipeline.alone() ? core.options.start : WallTime{}),
      login_limit_(core.options.failed_logins_max),
      key_(core.zab().hard_state().secret) {}

// --- connections -----------------------------------------------------------------------------------------------------

void ClientSessions::on(const ClientOpened& opened, Outputs&) {
    Client client;
    client.id = opened.connection;
    client.attached_at = core_.zxid_applied();
    client.identities.push_back({"ip", std::string(opened.address)});
    client.status.connection = opened.connection;
    client.status.address = opened.address;
    client.status.port = opened.port;
    client.status.established = core_.now.wall;
    const bool fresh = clients_.emplace(opened.connection, std::move(client)).second;
    ZABD_ASSERT(fresh);
}

ClientSessions::Sequel ClientSessions::on(const ClientFrame& frame, Outputs& out) {
    using enum Client::Phase;
    auto* client = find(frame.connection);
    if (!client || client->phase == kClosing) return Sequel::kNone;
    ++core_.status.traffic.received;
    ++client->status.traffic.received;
    if (client->phase == kNew && client->held.empty()) {
        const auto request = wire::decode_connect_request(frame.frame);
        client->timeout = clamped(request ? request->timeout_ms : 0, core_.options);
        client->wants_new_session = request && request->session == SessionId::kNone;
    }
    // The leader may be about to expire a session that was silent for so long, before our next report reaches it.
    const auto silent = core_.now.monotonic - std::exchange(client->heard, core_.now.monotonic);
    if (silent > client->timeout / 2 && client->phase == kOpen && member_.serving() && !member_.leads() &&
        member_.records_attachments())
        resume(*client, out);
    return receive(*client, frame.frame, out);
}

void ClientSessions::on(const ClientClosed& closed, Outputs& out) {
    const auto found = clients_.find(closed.connection);
    if (found == clients_.end()) return;
    auto& client = found->second;
    if (client.phase != Client::Phase::kClosing && client.session != SessionId::kNone)
        ++core_.status.counters.connections_dropped;
    if (client.phase != Client::Phase::kClosing) release(client, out);
    if (connection_of(client.session) == client.id) connections_.erase(client.session);
    backlog_.forget(client.id);
    waiting_for_leader_.erase(client.id);
    clients_.erase(found);
    found_last_ = nullptr;
    backlog_.resume(clients_, out);
}

void ClientSessions::on(const ResetStatistics& reset, Outputs&) {
    for (auto& [id, client] : clients_) {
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

void ClientSessions::dispatch(Client& client, std::string_view frame, Instant since, Outputs& out) {
    if (client.phase == Client::Phase::kNew) return handshake(client, frame, out);
    handle_request(client, frame, since, out);
}

void ClientSessions::close(Client& client, Outputs& out) {
    if (client.phase == Client::Phase::kClosing) return;
    client.phase = Client::Phase::kClosing;
    // It gets the rest when it sets its watches again.
    while (!client.events.empty() && core_.pipeline.is_whole() && core_.work.left() && pacing_.has_room(client, out))
        events_.send_some(client, out);
    release(client, out);
    out.items.emplace_back(CloseClient{client.id});
}

void ClientSessions::release(Client& client, Outputs& out) {
    audit_.abandoned(client, out);
    watches_.drop(client.id);
    events_.drop(client);
    tenants_.leave(client.id);
    pacing_.forget(client.id);
    backlog_.drop(client);  // its writes in flight commit all the same
}

void ClientSessions::disconnect(SessionId session, Outputs& out) {
    const auto connection = connections_.find(session);
    if (connection == connections_.end()) return;
    if (auto* client = find(connection->second)) close(*client, out);
    connections_.erase(session);
}

Client* ClientSessions::find(ConnectionId connection) {
    if (found_last_ && found_last_->id == connection) return found_last_;
    const auto found = clients_.find(connection);
    return found == clients_.end() ? nullptr : found_last_ = &found->second;
}

ConnectionId ClientSessions::connection_of(SessionId session) const {
    const auto found = connections_.find(session);
    return found == connections_.end() ? ConnectionId::kNone : found->second;
}

SessionId ClientSessions::session_of(ConnectionId connection) const {
    const auto found = clients_.find(connection);
    return found == clients_.end() ? SessionId::kNone : found->second.session;
}

// --- sessions --------------------------------------------------------------------------------------------------------

void ClientSessions::handshake(Client& client, std::string_view frame, Outputs& out) {
    const auto request = wire::decode_connect_request(frame);
    if (!request) return close(client, out);
    if (ahead(request->last_zxid_seen, core_.zxid_applied(), core_.zab().hard_state())) {
        out.items.emplace_back(
            Event{Event::Kind::kClientAhead, request->session, request->last_zxid_seen, client.status.address});
        return close(client, out);
    }
    ++core_.status.counters.connect_requests;
    if (request->session != SessionId::kNone) ++core_.status.counters.reconnects;
    client.says_read_only = request->read_only.has_value();
    client.accepts_read_only = request->read_only.value_or(false);
    tenants_.enroll(client);
    if (read_only_) return open_read_only(client, *request, out);
    if (request->session == SessionId::kNone) {
        open_session(client, out);
    } else {
        reattach(client, *request, out);
    }
}

void ClientSessions::open_session(Client& client, Outputs& out) {
    const bool room = !member_.leads() || core_.pipeline.has_room(LogUse::kSession);
    // Thousands of sessions may expire in one tick, and their clients come back just then.
    const auto in_flight_max = 2 * core_.options.outstanding_max + core_.pipeline.in_flight().closing.size();
    if (!room || member_.in_flight() > in_flight_max) {
        out.items.emplace_back(client.hit(room ? Limit::kInFlight : Limit::kDisk));
        return close(client, out);
    }
    client.session = new_session();
    create_session(client, out);
}

void ClientSessions::create_session(Client& client, Outputs& out) {
    ZABD_ASSERT(client.session != SessionId::kNone);
    ZABD_ASSERT(member_.takes_writes());
    client.phase = Client::Phase::kOpening;
    client.attached_at = core_.zxid_applied();
    connections_[client.session] = client.id;
    Waiting waiting{.what = Waiting::For::kWrite, .op = wire::OpCode::kCreateSession, .since = core_.now.monotonic};
    lost_writes_.sent(waiting);
    backlog_.push(client, std::move(waiting), out);
    const auto timeout = wire::encoded(static_cast<std::int32_t>(client.timeout.count()));
    submit(client, {0, wire::OpCode::kCreateSession}, timeout, out);
}

void ClientSessions::reattach(Client& client, const wire::ConnectRequest& request, Outputs& out) {
    // The password first: a wrong one must not cost the rightful client its connection.
    if (!is_password(request.session, request.password.value_or(""))) {
        out.items.emplace_back(
            Event{Event::Kind::kPasswordRefused, request.session, core_.zxid_applied(), client.status.address});
        return refuse(client, out);
    }
    // A request that has waited may be from a client that has found another member since.
    if (static_cast<std::int64_t>(request.last_zxid_seen.value) > 0)
        client.attached_at = std::max(client.attached_at, request.last_zxid_seen);
    if (client.may_be_outdated || member_.attached_elsewhere(request.session, client.attached_at))
        return close(client, out);
    // Now, and not when the leader has answered: it would take late requests of the old connection for the new one's.
    disconnect(request.session, out);
    client.session = request.session;
    client.phase = Client::Phase::kValidating;
    resume(client, out);
}

void ClientSessions::open_read_only(Client& client, const wire::ConnectRequest& request, Outputs& out) {
    if (!client.accepts_read_only) return close(client, out);
    if (request.session == SessionId::kNone) {
        client.session = new_session();
        readers_[client.session] = core_.now.monotonic + client.timeout;
    } else {
        // Nobody can say now whether the session is open: one that is not known here may be known elsewhere.
        const bool known = core_.pipeline.sessions().is_open(request.session) || readers_.contains(request.session);
        if (!known || !is_password(request.session, request.password.value_or(""))) return close(client, out);
        disconnect(request.session, out);
        client.session = request.session;
    }
    client.greeted_read_only = true;
    client.attached_at = core_.zxid_applied();
    greet(client, out);
}

void ClientSessions::validated(Client& client, bool valid, Outputs& out) {
    using enum Client::Phase;
    drop_suspect(out);
    const bool open = valid && core_.pipeline.sessions().is_open(client.session);
    switch (client.phase) {
        case kOpening: return take_up(client, out);
        case kValidating: return attach(client, open, out);
        case kResuming:
            if (!open || client.dropped) return close(client, out);
            client.phase = kOpen;
            return take_up(client, out);
        default: return;
    }
}

void ClientSessions::attach(Client& client, bool valid, Outputs& out) {
    const auto session = client.session;
    if (valid && !member_.attached_elsewhere(session, client.attached_at)) {
        disconnect(session, out);
        client.attached_at = member_.leads() ? core_.zab().zxid_proposed() : core_.zab().zxid_committed();
        greet(client, out);
        return take_up(client, out);
    }
    // A client hears that its session has ended only when the end, ephemerals and all, can be seen here (hazard Z-65).
    if (core_.pipeline.knows(session)) return close(client, out);
    if (readers_.contains(session)) return member_.takes_writes() ? create_session(client, out) : close(client, out);
    out.items.emplace_back(Event{Event::Kind::kSessionRefused, session, core_.zxid_applied(), client.status.address});
    refuse(client, out);
}

void ClientSessions::greet(Client& client, Outputs& out) {
    ZABD_ASSERT(client.session != SessionId::kNone);
    ZABD_ASSERT(client.attached_at <= std::max(core_.zab().zxid_proposed(), core_.zxid_applied()));
    client.phase = Client::Phase::kOpen;
    client.wants_new_session = false;
    client.status.session = client.session;
    client.status.timeout = client.timeout;
    client.status.last_op = wire::OpCode::kCreateSession;
    connections_[client.session] = client.id;
    if (!read_only_) member_.touch(client.session, client.timeout);

    wire::ConnectReply reply;
    reply.timeout_ms = static_cast<std::int32_t>(client.timeout.count());
    reply.session = client.session;
    reply.password = password_of(client.session);
    client.keyed_password = !gives_zookeeper_password(client.session);
    if (client.says_read_only) reply.read_only = client.greeted_read_only;
    FrameWriter writer(out.bytes);
    wire::encode(writer.encoder(), reply);
    replies_.send(client, writer.begin(), writer.finish(), out);
}

void ClientSessions::refuse(Client& client, Outputs& out) {
    wire::ConnectReply reply;
    if (client.says_read_only) reply.read_only = false;
    FrameWriter writer(out.bytes);
    wire::encode(writer.encoder(), reply);
    replies_.send(client, writer.begin(), writer.finish(), out);
    close(client, out);
}

bool ClientSessions::touch(Client& client) {
    if (read_only_) {
        const auto reader = readers_.find(client.session);
        if (reader == readers_.end()) return core_.pipeline.sessions().is_open(client.session);
        reader->second = core_.now.monotonic + client.timeout;
        return true;
    }
    if (!core_.pipeline.accepts(client.session)) return false;
    member_.touch(client.session, client.timeout);
    return true;
}

// --- ids and passwords -----------------------------------------------------------------------------------------------

void ClientSessions::begin_session_ids() {
    if (core_.pipeline.alone()) {
        session_ids_.skip(core_.pipeline.sessions().highest_of(core_.options.server));
    } else {
        session_ids_.follow(core_.zab().zxid_proposed());
    }
}

SessionId ClientSessions::new_session() {
    for (;;)
        if (const auto session = session_ids_.next(); !core_.pipeline.knows(session)) return session;
}

bool ClientSessions::gives_zookeeper_password(SessionId session) const {
    return core_.options.zookeeper_passwords && core_.pipeline.sessions().has_zookeeper_password(session);
}

wire::Password ClientSessions::password_of(SessionId session) const {
    return gives_zookeeper_password(session) ? session::Credentials::zookeeper_password(session)
                                             : credentials().password(session);
}

/// A password as ZooKeeper makes it is accepted for sessions that were open while a ZooKeeper server was a member, and
/// for unknown ones while one still is: such a session may have been opened there just now.
bool ClientSessions::is_password(SessionId session, std::string_view given) const {
    if (credentials().matches(session, given)) return true;
    if (accepts_former_key() && session::Credentials(former_key_).matches(session, given)) return true;
    const auto& sessions = core_.pipeline.sessions();
    const bool unknown = !sessions.is_open(session) && core_.zab().hard_state().mixed();
    const bool zookeeper = unknown || sessions.has_zookeeper_password(session);
    return zookeeper && core_.options.zookeeper_passwords && session::Credentials::matches_zookeeper(session, given);
}

void ClientSessions::check_invariants() const {
    std::size_t queued = 0;
    for (const auto& [id, client] : clients_) {
        queued += client.queued();
        std::size_t lost = 0;
        std::size_t barriers = 0;
        for (std::size_t i = 0; i < client.waiting.size(); ++i) {
            if (client.waiting[i].lost) ++lost;
            if (client.waiting[i].what == Waiting::For::kBarrier) ++barriers;
        }
        ZABD_ASSERT(client.waiting.empty() ? client.promised_bytes == 0 : client.phase != Client::Phase::kClosing);
        ZABD_ASSERT(client.events.empty() || client.in_turns || client.awaits_sent);
        ZABD_ASSERT(lost == client.lost);
        ZABD_ASSERT(barriers == client.barriers);
    }
    ZABD_ASSERT(queued == backlog_.size());
    for (const auto& [session, connection] : connections_) ZABD_ASSERT(session_of(connection) == session);
}

}  // namespace zabd::core
