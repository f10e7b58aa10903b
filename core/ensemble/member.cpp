#include "core/ensemble/member.hpp"

#include "base/assert.hpp"
#include "wire/attachment.hpp"

#include <cstdint>
#include <utility>

namespace zabd::core {
namespace {

Peers::Bounds packet_bounds(const Options& options) {
    // A path of one letter takes three times its own length, with the length before it.
    const auto session_end = 3 * options.prepare.ephemeral_bytes_per_session_max;
    // That also allows for a leader with a higher jute.maxbuffer: we must accept whatever it has committed.
    const auto of_leader = options.packet_bytes_max + session_end;
    return {.of_learner = options.packet_bytes_max, .of_leader = of_leader, .of_snapshot_element = of_leader};
}

void count_applied(const CoreContext& core, const MemberRole& role, const wire::TxnHeader& header) {
    if (!role.serving()) return;
    auto& counters = core.status.counters;
    if (role.leads()) {
        ++counters.commits;
        counters.commit_time.add(core.ms_since(core.pipeline.times_of_applied().logged));
    } else {
        ++counters.commits_received;
    }
    const auto took = static_cast<std::int64_t>(core.now.wall) - header.time_ms;
    if (took >= 0) counters.propagation.add(static_cast<std::uint64_t>(took));  // else the clocks differ
}

}  // namespace

Member::Member(const CoreContext& core, ClientCallbacks clients)
    : core_(core),
      clients_(std::move(clients)),
      role_(core),
      election_messages_(core),
      peers_(packet_bounds(core.options),
             [this](const zab::Input& input, Outputs& out) { core_.pipeline.step_zab(input, out); }),
      sessions_(core.options.zab.tick),
      forwarding_(core, clients_, role_, peers_, sessions_, syncs_),
      leader_requests_(core, clients_, role_, peers_, sessions_, attachments_, syncs_) {}

// --- links -----------------------------------------------------------------------------------------------------------

void Member::on(const Inherited& inherited, Outputs& out) {
    core_.pipeline.step_zab(inherited, out);
    role_.inherit(inherited.recorded.last);  // even if the process of a failed hot restart has joined a later epoch
}

void Member::on(const LineChecked& checked, Outputs& out) {
    const auto& [link, number, objection] = checked;
    if (link == LinkId::kNone) return leader_requests_.on(checked);
    peers_.send(link, {wire::PacketType::kLineChecked, Zxid{number}, Bytes::copy_of(objection)}, out);
}

void Member::execute(zab::SendPacket& send, Outputs& out) {
    peers_.send(send.link, send.packet, out);
    const auto type = send.packet.type;
    auto& counters = core_.status.counters;
    if (type == wire::PacketType::kDiff || type == wire::PacketType::kTrunc) ++counters.syncs_log;
    if (type == wire::PacketType::kSnap) ++counters.syncs_snapshot;
    leader_requests_.note_sent(send, out);
}

void Member::execute(zab::AnswerPing& ping, Outputs& out) {
    auto touches = core_.zab().reports_touches() ? Bytes::copy_of("") : own_sessions_.take_report();
    peers_.send(ping.link, {wire::PacketType::kPing, ping.zxid, std::move(touches)}, out);
}

void Member::execute(zab::PacketForCore& from, Outputs& out) {
    if (const auto& packet = from.packet; packet.type == wire::PacketType::kCheckLine) {
        out.items.emplace_back(CheckLine{from.link, packet.zxid.value, std::string(packet.data.view())});
        return;
    }
    if (from.link == role_.leader_link()) return forwarding_.handle_answer(from.packet, out);
    leader_requests_.on(std::move(from), out);
}

void Member::execute(zab::ReceiveSnapshot& receive, Outputs&) {
    peers_.receive_snapshot(receive, [this](SessionId session) {
        return core_.zab().hard_state().mixed() || core_.pipeline.sessions().has_zookeeper_password(session);
    });
}

void Member::execute(zab::InstallSnapshot&, Outputs& out) {
    core_.pipeline.begin_replacement(peers_.take_snapshot(), out);
}

void Member::execute(zab::LearnerChanged& changed, Outputs& out) {
    leader_requests_.on(changed);
    const auto* what = changed.up_to_date ? " is up to date" : " is gone";
    out.items.emplace_back(
        Event{Event::Kind::kPeer, SessionId::kNone, core_.zxid_applied(), zab::server_name(changed.server) + what});
}

void Member::execute(zab::Unserved& unserved, Outputs& out) {
    out.items.emplace_back(
        Event{Event::Kind::kUnserved, SessionId::kNone, core_.zxid_applied(), std::move(unserved.why)});
}

void Member::execute(zab::Alarm& alarm, Outputs& out) {
    out.items.emplace_back(Event{Event::Kind::kAlarm, SessionId::kNone, core_.zxid_applied(), std::move(alarm.text)});
}

void Member::execute(zab::Note& note, Outputs& out) {
    const auto kind = note.warning ? Event::Kind::kWarning : Event::Kind::kPeer;
    out.items.emplace_back(Event{kind, SessionId::kNone, core_.zxid_applied(), std::move(note.text)});
}

std::vector<LearnerView> Member::learners() const {
    std::vector<LearnerView> all;
    for (const auto& learner : core_.zab().learners())
        all.push_back({.server = learner.server,
                       .observer = learner.observes,
                       .up_to_date = learner.up_to_date,
                       .acked = learner.acked,
                       .votes = learner.votes,
                       .ack_ms = learner.ack_ms,
                       .backlog = learner.backlog});
    return all;
}

// --- the role --------------------------------------------------------------------------------------------------------

void Member::change_role(const zab::RoleChanged& changed, Outputs& out) {
    if (!changed.serving) leader_requests_.forget_learners();
    role_.change(changed, out);
}

AttachmentsSeen Member::begin_serving(Outputs& out) {
    ZABD_ASSERT(window().writes() == 0);  // those of an earlier role are in the history by now, or lost
    const auto seen = role_.begin_serving();
    if (!core_.pipeline.standalone()) core_.pipeline.set_config(core_.now.wall);
    lived_ = core_.zab().uptime();  // this may be within a tick, whose time has passed before
    if (leads()) sessions_.begin_leading(core_.pipeline.sessions());
    if (seen != AttachmentsSeen::kAll) own_sessions_.clear();
    report_ages(out);
    return seen;
}

/// A question that resumes a session sets its timeout, unless the session is another member's. Nobody needs the answer.
/// A leader of 0.3.0 would set that short timeout again whenever it misses us.
void Member::report_ages(Outputs& out) {
    if (!leads() && !core_.zab().reports_touches()) return;
    for (const auto& left : own_sessions_.dormant(sessions_.clock())) {
        if (leads()) {
            sessions_.touch(left.session, Millis(left.timeout_ms));
        } else {
            ask_validity({left, wire::Revalidation::Claim{.resumes = true}}, ConnectionId::kNone, out);
        }
    }
}

bool Member::sessions_age() const {
    const auto& zab = core_.zab();
    if (!serving()) return false;
    return leads() ? zab.hears_quorum() : !zab.partitioned() && core_.now.monotonic - zab.confirmed_at() <= kLeaseMin;
}

void Member::update_windows() {
    forwarding_.time_passed(pressure_percent_);
    leader_requests_.time_passed(pressure_percent_);
}

Millis Member::time_passed(Outputs& out) {
    const auto& zab = core_.zab();
    update_windows();
    election_messages_.report_if_due(out);
    if (serving() && zab.reports_touches() && core_.now.monotonic >= report_at_) {
        report_at_ = core_.now.monotonic + core_.options.zab.tick / 2;
        core_.pipeline.step_zab(zab::ReportTouches{own_sessions_.take_report()}, out);
    }
    const auto lived = zab.uptime() - std::exchange(lived_, zab.uptime());
    if (lived == Millis(0) || !sessions_age()) return Millis(0);
    sessions_.advance_clock(lived);
    return lived;
}

void Member::stop_serving() {
    role_.stop_serving();
    core_.pipeline.discard_proposals();
    sessions_.stop();
    attachments_.discard_proposals();
    syncs_.clear();
    forwarding_.stop_serving();
    leader_requests_.stop_serving();
}

// --- for clients -----------------------------------------------------------------------------------------------------

void Member::submit(const Requester& requester, wire::OpCode op, std::string_view body, Outputs& out) {
    if (leads()) return leader_requests_.propose(requester, op, body, out);
    forwarding_.forward(requester, op, body, out);
}

void Member::touch(SessionId session, Millis timeout) {
    if (!leads()) return own_sessions_.renew_and_report(session, timeout, sessions_.clock());
    sessions_.touch(session, timeout);
    if (!core_.pipeline.standalone()) own_sessions_.renew(session, timeout, sessions_.clock());
}

bool Member::has_log_space_for(wire::OpCode op, std::size_t bytes) const {
    if (op == wire::OpCode::kCloseSession) return true;
    if (leads()) return core_.pipeline.has_log_space(LogUse::kWrite, bytes);
    return !(forwarding_.leader_refuses() && core_.pipeline.proposer().log_space().limited());
}

void Member::ask_validity(wire::Revalidation question, ConnectionId connection, Outputs& out) {
    sessions_.ask(question.touch.session, connection);
    if (!records_attachments()) question.claim.reset();
    auto encoded = wire::encoded_revalidation(question);
    if (leads()) return leader_requests_.ask_validity(std::move(encoded), out);
    forwarding_.ask_validity(std::move(encoded), out);
}

void Member::ask_sync(Outputs& out) {
    if (leads()) return leader_requests_.ask_sync(out);
    forwarding_.ask_sync(out);
}

// --- transactions ----------------------------------------------------------------------------------------------------

void Member::applied(const wire::TxnHeader& header, Outputs& out) {
    const auto& open = core_.pipeline.sessions();
    const auto own = [&] { own_sessions_.renew(header.session, open.all().at(header.session), sessions_.clock()); };
    if (header.type == wire::OpCode::kCreateSession) {
        // Its timeout runs from here, not from the answer: the client may have left before that. A learner reports
        // only its own clients, or the leader would miss the session with the wrong learner.
        if (leads()) sessions_.touch(header.session, open.all().at(header.session));
        if (!core_.pipeline.standalone() && began_at(header.session, core_.options.zab.self)) own();
    } else if (header.type == wire::OpCode::kCloseSession) {
        sessions_.remove(header.session);
        own_sessions_.remove(header.session);
        attachments_.remove(header.session);
        leader_requests_.note_session_end(header.session);
    } else if (header.type == wire::OpCode::kError && open.is_open(header.session)) {
        const auto error = core_.pipeline.changes().results.front().error;
        if (const auto member = wire::attached_member(header, error)) {
            attachments_.apply(header.session, {*member, header.zxid});
            if (member == core_.options.zab.self) {
                own();
            } else {
                own_sessions_.remove(header.session);
                clients_.session_moved(header.session, out);
            }
        }
    }
    forwarding_.applied(header);
    leader_requests_.applied(header.zxid);
    count_applied(core_, role_, header);
}

}  // namespace zabd::core
