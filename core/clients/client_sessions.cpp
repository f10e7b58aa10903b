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
      lost_writes_(core.options.sends_max),
      backlog_(core, member),
      replies_(core),
      audit_(core),
      tenants_(core, connections_.all(), watch_table_),
      watches_(core, watch_table_, tenants_),
      events_(core, connections_.all(), watch_table_, replies_),
      pacing_(core, member, tenants_, connections_.all()),
      event_history_(core.options.event_history_bytes_max, core.zxid_applied()),
      session_ids_(core.options.server, core.pipeline.alone() ? core.options.start : WallTime{}),
      disconnector_(core, {connections_, audit_, backlog_, tenants_, watches_, events_, pacing_}),
      availability_(core, member, read_only_),
      passwords_(core.options, core.now, core.zab().hard_state(), core.pipeline.sessions()),
      renewal_(core.options, core.now, connections_),
      authentication_(core, replies_, audit_) {}

// --- connections -----------------------------------------------------------------------------------------------------

void ClientSessions::on(const ClientOpened& opened, Outputs&) {
    auto& client = connections_.add(opened.connection);
    client.attached_at = core_.zxid_applied();
    client.identities.push_back({"ip", std::string(opened.address)});
    client.status.connection = opened.connection;
    client.status.address = opened.address;
    client.status.port = opened.port;
    client.status.established = core_.now.wall;
}

void ClientSessions::on(const ClientCertificate& certificate, Outputs&) {
    if (auto* client = connections_.find(certificate.connection))
        authentication_.add_certificate(*client, certificate.subject);
}

void ClientSessions::on(const SaslTokenChecked& checked, Outputs& out) {
    auto* client = connections_.find(checked.connection);
    if (!client || client->phase == Client::Phase::kClosing) return;
    if (authentication_.token_checked(*client, checked, out) == Authentication::Verdict::kClose)
        return disconnector_.close(*client, out);
    take_up(*client, out);
}

ClientSessions::Sequel ClientSessions::on(const ClientFrame& frame, Outputs& out) {
    using enum Client::Phase;
    auto* client = connections_.find(frame.connection);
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
    availability_.forget(closed.connection);
    if (auto* client = connections_.find(closed.connection)) disconnector_.gone(*client, out);
}

void ClientSessions::on(const ResetStatistics& reset, Outputs&) {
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

void ClientSessions::dispatch(Client& client, std::string_view frame, Instant since, Outputs& out) {
    if (client.phase == Client::Phase::kNew) return handshake(client, frame, out);
    handle_request(client, frame, since, out);
}

// --- sessions --------------------------------------------------------------------------------------------------------

void ClientSessions::handshake(Client& client, std::string_view frame, Outputs& out) {
    const auto request = wire::decode_connect_request(frame);
    if (!request) return disconnector_.close(client, out);
    if (ahead(request->last_zxid_seen, core_.zxid_applied(), core_.zab().hard_state())) {
        out.items.emplace_back(
            Event{Event::Kind::kClientAhead, request->session, request->last_zxid_seen, client.status.address});
        return disconnector_.close(client, out);
    }
    ++core_.status.counters.connect_requests;
    if (request->session != SessionId::kNone) ++core_.status.counters.reconnects;
    client.says_read_only = request->read_only.has_value();
    client.accepts_read_only = request->read_only.value_or(false);
    tenants_.enroll(client);
    if (read_only_.active()) return open_read_only(client, *request, out);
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
        return disconnector_.close(client, out);
    }
    client.session = new_session();
    create_session(client, out);
}

void ClientSessions::create_session(Client& client, Outputs& out) {
    ZABD_ASSERT(client.session != SessionId::kNone);
    ZABD_ASSERT(member_.takes_writes());
    client.phase = Client::Phase::kOpening;
    client.attached_at = core_.zxid_applied();
    connections_.make_owner(client);
    Waiting waiting{.what = Waiting::For::kWrite, .op = wire::OpCode::kCreateSession, .since = core_.now.monotonic};
    lost_writes_.sent(waiting);
    backlog_.push(client, std::move(waiting), out);
    const auto timeout = wire::encoded(static_cast<std::int32_t>(client.timeout.count()));
    submit(client, {0, wire::OpCode::kCreateSession}, timeout, out);
}

void ClientSessions::reattach(Client& client, const wire::ConnectRequest& request, Outputs& out) {
    // The password first: a wrong one must not cost the rightful client its connection.
    if (!passwords_.matches(request.session, request.password.value_or(""))) {
        out.items.emplace_back(
            Event{Event::Kind::kPasswordRefused, request.session, core_.zxid_applied(), client.status.address});
        return refuse(client, out);
    }
    // A request that has waited may be from a client that has found another member since.
    if (static_cast<std::int64_t>(request.last_zxid_seen.value) > 0)
        client.attached_at = std::max(client.attached_at, request.last_zxid_seen);
    if (client.may_be_outdated || member_.attached_elsewhere(request.session, client.attached_at))
        return disconnector_.close(client, out);
    // Now, and not when the leader has answered: it would take late requests of the old connection for the new one's.
    disconnector_.disconnect(request.session, out);
    client.session = request.session;
    client.phase = Client::Phase::kValidating;
    resume(client, out);
}

void ClientSessions::open_read_only(Client& client, const wire::ConnectRequest& request, Outputs& out) {
    if (!client.accepts_read_only) return disconnector_.close(client, out);
    if (request.session == SessionId::kNone) {
        client.session = new_session();
        read_only_.keep_reader(client.session, core_.now.monotonic + client.timeout);
    } else {
        // Nobody can say now whether the session is open: one that is not known here may be known elsewhere.
        const bool known = core_.pipeline.sessions().is_open(request.session) || read_only_.is_reader(request.session);
        if (!known || !passwords_.matches(request.session, request.password.value_or("")))
            return disconnector_.close(client, out);
        disconnector_.disconnect(request.session, out);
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
            if (!open || client.dropped) return disconnector_.close(client, out);
            client.phase = kOpen;
            return take_up(client, out);
        default: return;
    }
}

void ClientSessions::attach(Client& client, bool valid, Outputs& out) {
    const auto session = client.session;
    if (valid && !member_.attached_elsewhere(session, client.attached_at)) {
        disconnector_.disconnect(session, out);
        client.attached_at = member_.leads() ? core_.zab().zxid_proposed() : core_.zab().zxid_committed();
        greet(client, out);
        return take_up(client, out);
    }
    // A client hears that its session has ended only when the end, ephemerals and all, can be seen here (hazard Z-65).
    if (core_.pipeline.knows(session)) return disconnector_.close(client, out);
    if (read_only_.is_reader(session))
        return member_.takes_writes() ? create_session(client, out) : disconnector_.close(client, out);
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
    connections_.make_owner(client);
    if (!read_only_.active()) member_.touch(client.session, client.timeout);

    wire::ConnectReply reply;
    reply.timeout_ms = static_cast<std::int32_t>(client.timeout.count());
    reply.session = client.session;
    reply.password = passwords_.password_of(client.session);
    client.keyed_password = passwords_.is_keyed(client.session);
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
    disconnector_.close(client, out);
}

bool ClientSessions::touch(Client& client) {
    if (read_only_.active()) {
        if (!read_only_.is_reader(client.session)) return core_.pipeline.sessions().is_open(client.session);
        read_only_.keep_reader(client.session, core_.now.monotonic + client.timeout);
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

void ClientSessions::follow_key(Outputs& out) {
    if (passwords_.follow_key(member_.serving())) renewal_.key_renewed(core_.zxid_applied(), out);
}

void ClientSessions::check_invariants() const {
    std::size_t queued = 0;
    for (const auto& [id, client] : connections_.all()) {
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
    ZABD_ASSERT(!read_only_.active() || !member_.serving());
    connections_.check_invariants();
}

}  // namespace zabd::core
