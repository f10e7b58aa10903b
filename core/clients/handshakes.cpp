#include "core/clients/handshakes.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "zab/epoch_floor.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

/// Signed, as clients send -1 for "nothing seen".
bool ahead(Zxid seen, Zxid applied, const HardState& state) {
    // A restore has discarded the zxid that the client has seen, and our next transaction will be above it.
    if (state.lineage.unused(applied) && seen.epoch() <= state.accepted_epoch) return false;
    return static_cast<std::int64_t>(seen.value) > static_cast<std::int64_t>(applied.value);
}

/// A history that has left its quorum keeps its sessions, but skips that quorum's later zxids (zab/succession.hpp). A
/// client that has seen one of those may believe in a lock that we do not have, so its session has to expire.
bool was_skipped(Zxid seen, const Timelines& timelines) {
    return seen.counter() != 0 && std::ranges::any_of(timelines, [&](const Timeline& timeline) {
               return timeline.first.epoch() >= zab::kFloorsFrom && timeline.after < seen && seen < timeline.first;
           });
}

/// The negotiated timeout, or more if the client asks for more and its session has that.
Millis timeout_to_keep(const Client& client, const session::Table& sessions) {
    if (!sessions.is_open(client.session)) return client.timeout;
    return std::max(client.timeout, std::min(client.timeout_requested, sessions.all().at(client.session)));
}

/// ClickHouse's <password> is text, padded with zeros. Other clients send zeros, or the password of a former session.
bool is_keeper_password(std::string_view password) {
    const auto text = password.substr(0, password.find_last_not_of('\0') + 1);
    return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

/// The present leader has been sent the client's closeSession.
bool has_submitted_close(const Client& client) {
    return std::ranges::any_of(client.pending, [](const PendingRequest& one) {
        return one.op == wire::OpCode::kCloseSession && one.what == PendingRequest::For::kWrite && !one.lost;
    });
}

}  // namespace

Handshakes::Handshakes(const CoreContext& core, const MemberRole& role, RequestRouter& router,
                       ConnectionTable& connections, Availability& availability, Limiter& limiter,
                       const ClientCredentials& credentials, RequestOrder& order, Replies& replies)
    : core_(core),
      role_(role),
      router_(router),
      connections_(connections),
      availability_(availability),
      limiter_(limiter),
      credentials_(credentials),
      order_(order),
      replies_(replies),
      session_ids_(core.options.zab.self, core.pipeline.standalone() ? core.options.start : WallTime{}),
      passwords_(core.options.sessions, core.now, core.zab().hard_state(), core.sessions.table()) {}

void Handshakes::begin_session_ids() {
    if (core_.pipeline.standalone()) {
        session_ids_.skip(core_.sessions.table().highest_of(core_.options.zab.self));
    } else {
        session_ids_.follow(core_.zab().zxid_proposed());
    }
}

SessionId Handshakes::new_session() {
    for (;;)
        if (const auto session = session_ids_.next(); !core_.sessions.knows(session)) return session;
}

// --- the connect request ---------------------------------------------------------------------------------------------

void Handshakes::preview(Client& client, std::string_view frame) const {
    ZABD_ASSERT(client.phase == Client::Phase::kNew);
    const auto request = wire::decode_connect_request(frame);
    client.timeout_requested = Millis(request ? request->timeout_ms : 0);
    client.timeout = core_.options.sessions.negotiate(client.timeout_requested);
    client.wants_new_session = request && request->session == SessionId::kNone;
    // If it also asks for compression, our answer 0 makes ClickHouse connect again without that.
    if (request && request->protocol_version == wire::kProtocolXid64 && !request->compression)
        client.wide_xids = std::make_unique<WideXids>();
    if (request && (!role_.serving() || availability_.backlogged())) note_attempt(*request);
}

/// We cannot take the client before we have caught up. It may know no other member, so its attempts count as pings.
void Handshakes::note_attempt(const wire::ConnectRequest& request) const {
    auto& sessions = core_.sessions;
    const auto session = request.session;
    const bool is_ours = sessions.own().contains(session) && sessions.table().is_open(session);
    if (is_ours && core_.zab().reports_touches() && passwords_.matches(session, request.password.value_or("")))
        sessions.touch(session, sessions.table().all().at(session));
}

void Handshakes::handle(Client& client, std::string_view frame, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kNew);
    ZABD_ASSERT(client.session == SessionId::kNone);
    if (wire::decoded<std::int32_t>(frame) == wire::kProtocolTracing) {
        out.items.emplace_back(
            Event{Event::Kind::kTracingRefused, SessionId::kNone, core_.zxid_applied(), client.status.address});
        return replies_.close(client, out);
    }
    const auto request = wire::decode_connect_request(frame);
    if (!request) return replies_.close(client, out);
    if (availability_.backlogged()) return replies_.close(client, out);  // the leader's answer would come too late
    const auto& state = core_.zab().hard_state();
    if (ahead(request->last_zxid_seen, core_.zxid_applied(), state) ||
        (was_skipped(request->last_zxid_seen, state.timelines) && core_.sessions.table().is_open(request->session))) {
        out.items.emplace_back(
            Event{Event::Kind::kClientAhead, request->session, request->last_zxid_seen, client.status.address});
        return replies_.close(client, out);
    }
    if (!credentials_.admits(client, request->session)) return replies_.close(client, out);
    ++core_.status.counters.connect_requests;
    if (request->session != SessionId::kNone) ++core_.status.counters.reconnects;
    client.has_read_only_flag = request->read_only.has_value();
    client.accepts_read_only = request->read_only.value_or(false);
    limiter_.enroll(client);
    if (availability_.read_only().active()) return open_read_only(client, *request, out);
    if (request->session == SessionId::kNone) {
        if (is_keeper_password(request->password.value_or("")))
            core_.log(Event::Kind::kPasswordIgnored, client.status.address, out);
        open_session(client, out);
    } else {
        reattach(client, *request, out);
    }
}

void Handshakes::open_session(Client& client, Outputs& out) {
    if (role_.leads() && !core_.pipeline.proposer().has_log_space(LogUse::kSession)) {
        out.items.emplace_back(client.hit(Limit::kDisk));
        return replies_.close(client, out);
    }
    client.session = new_session();
    create_session(client, out);
}

void Handshakes::create_session(Client& client, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kNew || client.phase == Client::Phase::kValidating);
    ZABD_ASSERT(client.session != SessionId::kNone);
    ZABD_ASSERT(role_.accepts_writes());
    client.phase = Client::Phase::kOpening;
    client.attached_at = core_.zxid_applied();
    connections_.make_owner(client);
    order_.add_create_session(client, out);
}

void Handshakes::session_created(Client& client, Zxid zxid, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpening);
    ZABD_ASSERT(client.attached_at < zxid);
    client.attached_at = zxid;
    send_connect_reply(client, out);
    order_.resume(client, out);
}

void Handshakes::reattach(Client& client, const wire::ConnectRequest& request, Outputs& out) {
    // The password first: a wrong one must not cost the rightful client its connection.
    if (!passwords_.matches(request.session, request.password.value_or(""))) {
        out.items.emplace_back(
            Event{Event::Kind::kPasswordRefused, request.session, core_.zxid_applied(), client.status.address});
        return refuse(client, out);
    }
    // A request that has waited may be from a client that has found another member since.
    if (static_cast<std::int64_t>(request.last_zxid_seen.value) > 0)
        client.attached_at = std::max(client.attached_at, request.last_zxid_seen);
    if (client.may_be_outdated || has_moved(request.session, client)) return replies_.close(client, out);
    // Now, and not when the leader has answered: it would take late requests of the old connection for the new one's.
    replies_.disconnect(request.session, out);
    client.session = request.session;
    client.phase = Client::Phase::kValidating;
    client.timeout = timeout_to_keep(client, core_.sessions.table());
    revalidate(client, out);
}

void Handshakes::open_read_only(Client& client, const wire::ConnectRequest& request, Outputs& out) {
    if (!client.accepts_read_only) return replies_.close(client, out);
    if (request.session == SessionId::kNone) {
        client.session = new_session();
        availability_.read_only().keep_reader(client.session, core_.now.monotonic + client.timeout);
    } else {
        // Nobody can say now whether the session is open: one that is not known here may be known elsewhere.
        const bool known =
            core_.sessions.table().is_open(request.session) || availability_.read_only().is_reader(request.session);
        if (!known || !passwords_.matches(request.session, request.password.value_or("")))
            return replies_.close(client, out);
        replies_.disconnect(request.session, out);
        client.session = request.session;
    }
    client.connected_read_only = true;
    client.attached_at = core_.zxid_applied();
    send_connect_reply(client, out);
}

// --- the leader's answer ---------------------------------------------------------------------------------------------

/// A revalidation would renew a session that misses heartbeats, so it waits until the client is heard again.
void Handshakes::resume(Client& client, std::optional<Instant> confirmed_before, Outputs& out) {
    const bool idle = client.phase == Client::Phase::kResuming && client.queued() == 0 && !client.dropped;
    const bool silent = core_.sessions.own().misses_heartbeats(client.session, core_.sessions.clock());
    if (idle && needs_confirmation(client) && silent) {
        client.phase = Client::Phase::kOpen;
        return;
    }
    revalidate(client, out);
    if (client.phase != Client::Phase::kResuming || !confirmed_before || silent || needs_confirmation(client)) return;
    const auto until = *confirmed_before + Availability::lease_length(client.timeout);
    if (core_.now.monotonic >= until) return;
    validated(client, true, out);
    on_former_lease_.insert(client.id);
    former_lease_until_ = std::min(former_lease_until_, until);
}

void Handshakes::end_former_lease() {
    former_lease_until_ = Instant::max();
    for (const auto id : std::exchange(on_former_lease_, {}))
        if (auto* client = connections_.find(id); client && client->phase == Client::Phase::kOpen)
            client->phase = Client::Phase::kResuming;
}

void Handshakes::revalidate(Client& client, Outputs& out) {
    using enum Client::Phase;
    if (client.phase == kNew || client.phase == kClosing) return;
    ZABD_ASSERT(client.session != SessionId::kNone);
    if (client.phase == kOpen) client.phase = kResuming;
    if (on_former_lease_.erase(client.id) != 0) return;  // its revalidation is on the way
    const bool resumes = client.phase != kValidating;
    const bool needs_no_record =
        core_.pipeline.standalone() && !core_.sessions.would_raise(client.session, client.timeout);
    if (role_.leads() && (resumes || needs_no_record))
        return validated(client, core_.sessions.accepts(client.session), out);
    const wire::SessionTouch touch{client.session, static_cast<std::int32_t>(client.timeout.count())};
    router_.revalidate({touch, wire::Revalidation::Claim{resumes || stays_here(client), client.attached_at}}, client.id,
                       out);
}

/// A record would change nothing: the leader refuses the session's writes from other members already. If the session
/// has moved and we do not know yet, the leader refuses our claim. Its answer follows the session's earlier writes.
/// Other clients reconnect seldom, and their record also refuses their own late requests to reconnect elsewhere.
bool Handshakes::stays_here(const Client& client) const {
    const auto& sessions = core_.sessions;
    const auto session = client.session;
    const auto self = core_.options.zab.self;
    if (!client.is_local || !role_.records_attachments() || !sessions.own().contains(session)) return false;
    const auto& attachments = sessions.attachments();
    const bool came_here = attachments.knows(session) ? !attachments.elsewhere(session, self) : began_at(session, self);
    return came_here && sessions.table().is_open(session) && client.timeout == sessions.table().all().at(session);
}

void Handshakes::handle_revalidations(Outputs& out) {
    while (const auto answer = router_.revalidations().next_answer(core_.zxid_applied()))
        if (auto* client = connections_.find(answer->connection)) validated(*client, answer->valid, out);
}

void Handshakes::validated(Client& client, bool valid, Outputs& out) {
    using enum Client::Phase;
    order_.drop_suspect(out);
    if (on_former_lease_.erase(client.id) != 0 && client.phase == kOpen) client.phase = kResuming;
    const bool open = valid && core_.sessions.table().is_open(client.session);
    switch (client.phase) {
        case kOpening: return order_.resume(client, out);
        case kValidating: return attach(client, open, out);
        case kResuming:
            // The client's own closeSession may be the reason. Its replies are still due, and the last one disconnects.
            if (!open && has_submitted_close(client)) return;
            if (!open || client.dropped) return replies_.close(client, out);
            client.phase = kOpen;
            return order_.resume(client, out);
        default: return;
    }
}

void Handshakes::attach(Client& client, bool valid, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kValidating);
    const auto session = client.session;
    if (valid && !has_moved(session, client) && credentials_.admits(client, session)) {
        replies_.disconnect(session, out);
        client.attached_at = role_.leads() ? core_.zab().zxid_proposed() : core_.zab().zxid_committed();
        const auto replicated = core_.sessions.table().all().at(session);
        client.timeout = std::min(timeout_to_keep(client, core_.sessions.table()), replicated);
        send_connect_reply(client, out);
        if (client.timeout < replicated) {  // the client has asked for less, so its deadline moves forward
            const wire::SessionTouch left{session, static_cast<std::int32_t>(client.timeout.count())};
            if (role_.leads()) {
                core_.sessions.resume(session, client.timeout, LinkId::kNone);
            } else if (core_.zab().reports_touches()) {
                router_.revalidate({left, wire::Revalidation::Claim{.resumes = true}}, ConnectionId::kNone, out);
            }
        }
        return order_.resume(client, out);
    }
    // A client hears that its session has ended only when the end, ephemerals and all, can be seen here (hazard Z-65).
    if (core_.sessions.knows(session)) return replies_.close(client, out);
    if (availability_.read_only().is_reader(session)) return promote_reader(client, out);
    out.items.emplace_back(Event{Event::Kind::kSessionRefused, session, core_.zxid_applied(), client.status.address});
    refuse(client, out);
}

void Handshakes::promote_reader(Client& client, Outputs& out) {
    if (!role_.accepts_writes()) return replies_.close(client, out);
    if (!connections_.owner_of(client.session)) return create_session(client, out);
    // An earlier reconnect has forwarded the createSession since our revalidation. A new one arrives after it.
    replies_.disconnect(client.session, out);
    revalidate(client, out);
}

// --- the connect reply -----------------------------------------------------------------------------------------------

void Handshakes::send_connect_reply(Client& client, Outputs& out) {
    using enum Client::Phase;
    ZABD_ASSERT(client.phase == kNew || client.phase == kOpening || client.phase == kValidating);
    ZABD_ASSERT(client.pending.empty());
    ZABD_ASSERT(client.connected_read_only == availability_.read_only().active());
    ZABD_ASSERT(client.session != SessionId::kNone);
    ZABD_ASSERT(client.attached_at <= std::max(core_.zab().zxid_proposed(), core_.zxid_applied()));
    client.phase = kOpen;
    client.wants_new_session = false;
    client.status.session = client.session;
    client.status.timeout = client.timeout;
    client.status.last_op = wire::OpCode::kCreateSession;
    connections_.make_owner(client);
    if (!availability_.read_only().active()) core_.sessions.touch(client.session, client.timeout);

    wire::ConnectReply reply;
    reply.timeout_ms = static_cast<std::int32_t>(client.timeout.count());
    reply.session = client.session;
    reply.password = passwords_.password_of(client.session);
    client.keyed_password = passwords_.is_keyed(client.session);
    replies_.send_connect_reply(client, reply, out);
}

void Handshakes::refuse(Client& client, Outputs& out) {
    replies_.send_connect_reply(client, {}, out);
    replies_.close(client, out);
}

// --- passwords -------------------------------------------------------------------------------------------------------

void Handshakes::detect_key_rotation(Outputs& out) {
    if (!passwords_.update_keys(role_.serving())) return;
    core_.log(Event::Kind::kPeer, "the key of session passwords was rotated", out);
    begin_rotation(core_.options.sessions.rotation_max, "of the new key", out);
}

void Handshakes::begin_rotation(Millis time, std::string_view which, Outputs& out) {
    auto keyed = connections_.in_order();
    std::erase_if(keyed, [this](ConnectionId id) { return !connections_.at(id).keyed_password; });
    rotation_.begin(keyed, core_.now.monotonic, time);
    if (keyed.empty()) return;
    core_.log(Event::Kind::kPeer,
              "disconnecting " + std::to_string(keyed.size()) + " clients once, so that they get passwords " +
                  std::string(which),
              out);
}

void Handshakes::rotate_passwords(Outputs& out) {
    const bool zookeeper_joins = rotation_.update_members(core_.zab().hard_state().mixed());
    if (zookeeper_joins && rotation_time(core_.options) != Millis(0))
        begin_rotation(rotation_time(core_.options), "that ZooKeeper servers accept", out);
    const auto activity_of = [this](ConnectionId id) {
        using enum session::PasswordRotation::Activity;
        const auto* client = connections_.find(id);
        if (!client || client->phase == Client::Phase::kClosing) return kGone;
        return client->phase == Client::Phase::kOpen && client->queued() == 0 ? kIdle : kBusy;
    };
    for (const auto id : rotation_.take_due(core_.now.monotonic, role_.available(), activity_of))
        replies_.close(connections_.at(id), out);
}

// --- failover --------------------------------------------------------------------------------------------------------

void Handshakes::leader_lost() {
    ZABD_ASSERT(!role_.serving());
    ZABD_ASSERT(!availability_.read_only().active());
    for (auto& [id, client] : connections_.all())
        if (client.phase == Client::Phase::kOpen) client.phase = Client::Phase::kResuming;
    end_former_lease();
    order_.leader_lost();
}

void Handshakes::leader_found(AttachmentsSeen seen, std::optional<Instant> confirmed_before, Outputs& out) {
    ZABD_ASSERT(role_.serving());
    begin_session_ids();
    end_read_only(out);
    if (seen != AttachmentsSeen::kAll) drop_unproven(seen == AttachmentsSeen::kNotAll, out);
    for (const auto id : connections_.in_order()) resume(connections_.at(id), confirmed_before, out);
}

/// A session that is just being opened is known to no client yet. Requests to reconnect stay after a start, when all
/// clients wait for some member: a stale one can cost its client a connection, but it carries no write.
void Handshakes::drop_unproven(bool connecting_too, Outputs& out) {
    using enum Client::Phase;
    for (const auto id : connections_.in_order()) {
        auto& client = connections_.at(id);
        if (client.phase == kNew) {
            client.may_be_outdated = client.may_be_outdated || (connecting_too && !client.held.empty());
        } else if (client.phase != kOpening) {
            replies_.close(client, out);
        }
    }
}

/// Nobody can say any more which events clients have missed, what became of their writes, or where they have gone. They
/// get the events when they set their watches again.
void Handshakes::state_replaced(Outputs& out) {
    drop_unproven(role_.has_served(), out);
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.pending.has_lost()) replies_.close(client, out);
}

void Handshakes::resume_waiting(Outputs& out) {
    for (const auto id : availability_.take_woken()) order_.resume(connections_.at(id), out);
}

// --- without a leader ------------------------------------------------------------------------------------------------

void Handshakes::time_passed(Outputs& out) {
    if (core_.now.monotonic >= former_lease_until_) end_former_lease();
    const bool evicted = core_.pipeline.residence() != Residence::kInMemory;
    const auto unreadable = [&] { return evicted || core_.zab().withholds_data(); };
    if (availability_.read_only().active() && unreadable()) {
        end_read_only(out);
        out.items.emplace_back(Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(),
                                     evicted ? "not read-only any more: a snapshot needs the memory"
                                             : "not read-only any more: the ensemble serves another history",
                                     ServerRole{.state = ServerState::kLooking}});
    }
    if (!availability_.in_doubt()) return;
    const bool no_leader = !role_.serving() && core_.now.monotonic - role_.unserved_since() >= core_.options.hold_max;
    // An empty tree would tell readers that everything has been deleted. It is empty after a restart, too, if all that
    // we have is in the log: only a leader can say what of that is committed.
    const bool has_state = core_.zab().hard_state().has_history &&
                           (core_.zxid_applied() != Zxid{} || core_.zab().zxid_proposed() == Zxid{});
    if (no_leader && core_.options.zab.serves_read_only && has_state && !unreadable()) {
        begin_read_only(out);
    } else {
        close_expired_waiters(out);
    }
}

/// A new connection is not closed before it sends a frame: it might send a four-letter word.
void Handshakes::close_expired_waiters(Outputs& out) {
    constexpr Millis kLookEvery{50};
    if (core_.now.monotonic < next_expiry_check_) return;
    next_expiry_check_ = core_.now.monotonic + kLookEvery;
    std::vector<ConnectionId> late;
    for (const auto& [id, client] : connections_.all()) {
        const bool silent = client.phase == Client::Phase::kNew && client.held.empty();
        if (!silent && availability_.wait_expired(client)) late.push_back(id);
    }
    std::ranges::sort(late);
    for (const auto id : late) replies_.close(connections_.at(id), out);
}

/// A client learns when it connects whether it may write, so it has to connect again.
void Handshakes::begin_read_only(Outputs& out) {
    ZABD_ASSERT(!role_.serving());
    availability_.read_only().begin();
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.phase != Client::Phase::kNew) replies_.close(client, out);
    out.items.emplace_back(Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(), "read-only: no leader",
                                 ServerRole{.state = ServerState::kReadOnly}});
}

/// Closes read-only clients so that they reconnect read-write.
void Handshakes::end_read_only(Outputs& out) {
    if (!availability_.read_only().active()) return;
    availability_.read_only().end();
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.connected_read_only) replies_.close(client, out);
}

}  // namespace zabd::core
