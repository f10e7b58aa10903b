#include "core/clients/client_sessions.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

namespace zabd::core {

ClientSessions::ClientSessions(const CoreContext& core, Member& member)
    : core_(core),
      member_(member),
      backlog_(core, member),
      replies_(core),
      audit_(core),
      loads_(core),
      tenants_(core, connections_.all(), watch_table_),
      watches_(core, watch_table_, tenants_),
      events_(core, connections_.all(), watch_table_, replies_),
      event_history_(core.options.event_history_bytes_max, core.zxid_applied()),
      pacing_(core, member, tenants_, connections_.all()),
      availability_(core, member, read_only_),
      passwords_(core.options, core.now, core.zab().hard_state(), core.pipeline.sessions()),
      renewal_(core.options, core.now, connections_),
      authentication_(core, replies_, audit_),
      disconnector_(core, {connections_, audit_, backlog_, tenants_, watches_, events_, pacing_}),
      order_(core, {member, connections_, disconnector_, read_only_, availability_, backlog_, pacing_, tenants_,
                    watches_, events_, event_history_, replies_, audit_, loads_}),
      handshakes_(core, {member, connections_, disconnector_, read_only_, passwords_, order_, tenants_, replies_}),
      dispatcher_(core, {member, disconnector_, read_only_, availability_, authentication_, handshakes_, order_,
                         backlog_, pacing_, tenants_, events_, replies_, loads_}),
      resuming_(core, {member, connections_, disconnector_, read_only_, availability_, handshakes_, order_}) {}

// --- inputs ----------------------------------------------------------------------------------------------------------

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

ClientSessions::Sequel ClientSessions::on(const ClientFrame& frame, Outputs& out) {
    auto* client = connections_.find(frame.connection);
    if (!client || client->phase == Client::Phase::kClosing) return Sequel::kNone;
    return dispatcher_.receive(*client, frame.frame, out);
}

void ClientSessions::on(const SaslTokenChecked& checked, Outputs& out) {
    auto* client = connections_.find(checked.connection);
    if (!client || client->phase == Client::Phase::kClosing) return;
    if (authentication_.token_checked(*client, checked, out) == Authentication::Verdict::kClose)
        return disconnector_.close(*client, out);
    order_.take_up(*client, out);
}

void ClientSessions::on(const SentToClient& sent, Outputs&) {
    pacing_.on(sent);
    if (const auto* client = connections_.find(sent.connection)) dispatcher_.note_reading(*client);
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

// --- another process takes over --------------------------------------------------------------------------------------

std::optional<ClientImage> ClientSessions::image_of(ConnectionId connection) const {
    const auto found = connections_.all().find(connection);
    if (found == connections_.all().end()) return std::nullopt;
    auto image = found->second.image();
    if (image) image->watches = watches_.image_of(connection);
    return image;
}

/// Its session is looked at like those of all connected clients, as soon as there is a leader.
void ClientSessions::on(const ClientTakenOver& taken, Outputs& out) {
    const auto& image = taken.image;
    on(ClientOpened{taken.connection, image.address, static_cast<std::uint16_t>(image.port)}, out);
    auto& client = connections_.at(taken.connection);
    client.adopt(image);
    authentication_.review_identities(client);
    if (client.session == SessionId::kNone) return;
    connections_.make_owner(client);
    watches_.adopt(client.id, image.watches);
}

// --- the state changes -----------------------------------------------------------------------------------------------

void ClientSessions::remember_events(const Applied& applied) {
    if (!applied.exact) return event_history_.skip_to(applied.header.zxid);
    event_history_.add(applied.header.zxid, core_.pipeline.changes().triggers, core_.pipeline.state().acls);
}

void ClientSessions::applied(const Applied& applied, bool expired, Outputs& out) {
    const auto& header = applied.header;
    ZABD_ASSERT(applied.whole == (header.zxid == core_.zxid_applied()));
    if (header.type == wire::OpCode::kCreateSession) read_only_.remove_reader(header.session);
    for (auto* client : events_.add(applied)) pacing_.add_turn(*client);
    if (std::ranges::count(core_.pipeline.changes().triggers, znode::kLimitsPath, &znode::Trigger::path) != 0)
        tenants_.follow_rules(out);
    if (applied.whole)
        if (auto* opened = order_.answer_write(header, out)) handshakes_.session_created(*opened, header.zxid, out);
    if (!core_.options.audit) return;
    const bool connected = connections_.connection_of(header.session) != ConnectionId::kNone;
    audit_.own(applied, {.expired = expired, .ours = connected, .leads = member_.leads()}, out);
}

void ClientSessions::state_replaced(Outputs& out) {
    event_history_.skip_to(core_.zxid_applied());
    events_.seal();
    tenants_.follow_rules(out);  // the new tree has to count for its subtrees
    resuming_.state_replaced(out);
}

void ClientSessions::follow_key(Outputs& out) {
    if (passwords_.follow_key(member_.serving())) renewal_.key_renewed(core_.zxid_applied(), out);
}

// --- time, and work that was put off ---------------------------------------------------------------------------------

void ClientSessions::time_passed(Outputs& out) {
    loads_.time_passed();
    resuming_.time_passed(out);
    tenants_.follow_rules(out);
    pacing_.time_passed();
    disconnector_.close_for_memory(out);
    for (const auto session : read_only_.expire_readers(core_.now.monotonic)) disconnector_.disconnect(session, out);
    renewal_.follow_members(core_.zab().hard_state().mixed(), core_.zxid_applied(), out);
    for (auto* client : renewal_.take_due(member_.available())) disconnector_.close(*client, out);
}

void ClientSessions::take_up_held(Outputs& out) {
    resuming_.take_up_waiting(out);
    backlog_.resume(connections_.all(), out);
}

void ClientSessions::take_turns(Outputs& out) {
    dispatcher_.take_turns(out);
    backlog_.resume(connections_.all(), out);
}

bool ClientSessions::take_new_turns(Outputs& out) {
    if (!pacing_.has_turns() || dispatcher_.turns_left_over()) return false;
    take_turns(out);
    return !dispatcher_.turns_left_over();
}

Unfinished ClientSessions::unfinished() const {
    if (backlog_.size() == 0 && events_.empty()) return Unfinished::kNothing;
    const bool only_held = backlog_.under_way() == 0 && !availability_.any_waits() && member_.available();
    return only_held ? Unfinished::kSlowClients : Unfinished::kRequests;
}

void ClientSessions::check_invariants() const {
    std::size_t queued = 0;
    for (const auto& [id, client] : connections_.all()) {
        queued += client.queued();
        std::size_t lost = 0;
        std::size_t barriers = 0;
        for (const auto& waiting : client.waiting) {
            if (waiting.lost) ++lost;
            if (waiting.what == Waiting::For::kBarrier) ++barriers;
        }
        ZABD_ASSERT(client.waiting.empty() ? client.promised_bytes == 0 : client.phase != Client::Phase::kClosing);
        ZABD_ASSERT(client.events.empty() || client.in_turns || client.awaits_sent);
        ZABD_ASSERT(client.phase != Client::Phase::kOpening || client.waiting.size() == 1);
        ZABD_ASSERT(lost == client.lost);
        ZABD_ASSERT(barriers == client.barriers);
    }
    ZABD_ASSERT(queued == backlog_.size());
    ZABD_ASSERT(!read_only_.active() || !member_.serving());
    connections_.check_invariants();
}

}  // namespace zabd::core
