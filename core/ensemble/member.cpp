#include "core/ensemble/member.hpp"

#include "base/assert.hpp"
#include "wire/attachment.hpp"
#include "wire/election_packets.hpp"

#include <algorithm>
#include <string>

namespace zabd::core {
namespace {

Peers::Bounds packet_bounds(const Options& options) {
    // A path of one letter takes three times its own length, with the length before it.
    const auto session_end = 3 * options.prepare.ephemeral_bytes_per_session_max;
    // That also leaves room for a leader with a higher jute.maxbuffer: what it has committed, we must take.
    const auto of_leader = options.packet_bytes_max + session_end;
    return {.of_learner = options.packet_bytes_max, .of_leader = of_leader, .of_snapshot_element = of_leader};
}

std::string number(auto value) { return std::to_string(static_cast<std::uint64_t>(value)); }

RoleTaken role_taken(const zab::RoleChanged& changed) {
    if (!changed.serving) return {};
    const auto state = changed.role == zab::Role::kLeading     ? ServerState::kLeading
                       : changed.role == zab::Role::kFollowing ? ServerState::kFollowing
                                                               : ServerState::kObserving;
    return {.state = state, .leader = changed.leader, .epoch = changed.epoch};
}

std::string described(const zab::RoleChanged& changed) {
    if (!changed.serving) return "looking: " + changed.reason;
    const auto epoch = " epoch=" + number(changed.epoch);
    if (changed.role == zab::Role::kLeading) return "leading" + epoch;
    return (changed.role == zab::Role::kFollowing ? "following leader=" : "observing leader=") +
           number(changed.leader) + epoch;
}

}  // namespace

Member::Member(const CoreContext& core, ClientsSide clients)
    : core_(core),
      clients_(std::move(clients)),
      peers_(packet_bounds(core.options),
             [this](const zab::Input& input, Outputs& out) { core_.pipeline.step_zab(input, out); }),
      sessions_(core.options.tick),
      local_sessions_(core.options.tick * core.options.sync_limit) {}

// --- links -----------------------------------------------------------------------------------------------------------

void Member::on(const ElectionFrame& frame, Outputs& out) {
    auto payload = frame.payload;
    if (const auto report = wire::cut_report(payload))
        core_.pipeline.step_zab(zab::ReportReceived{frame.from, *report}, out);
    auto notification = wire::decode_notification(payload);
    if (!notification) return;
    if (!notification->too_old())
        return core_.pipeline.step_zab(zab::ElectionMessage{frame.from, std::move(*notification)}, out);
    out.items.emplace_back(Event{Event::Kind::kPeerRefused, SessionId::kNone, core_.zxid_applied(),
                                 zab::server_name(frame.from) + " " + zab::kTooOld});
}

void Member::on(const Inherited& inherited, Outputs& out) {
    core_.pipeline.step_zab(inherited, out);
    epoch_served_ = inherited.recorded.last;  // even if a process that failed to take over has joined a later epoch
}

void Member::carry_out(zab::SendNotification& send, Outputs& out) {
    const auto notification = wire::encoded_notification(send.notification);
    for (const auto to : send.to) send_election(to, notification, out);
}

void Member::carry_out(zab::SendReport& send, Outputs& out) { send_election(send.to, {}, out); }

void Member::send_election(ServerId to, std::string_view notification, Outputs& out) const {
    const auto begin = out.bytes.size();
    out.bytes.append(notification).append(wire::report_trailer(core_.zab().review().report_for(to)));
    out.items.emplace_back(SendElection{to, begin, out.bytes.size() - begin, notification.empty()});
}

void Member::review_if_due(Outputs& out) {
    if (core_.pipeline.alone() || core_.now.monotonic < review_at_) return;
    review_at_ = core_.now.monotonic + zab::kReviewRound;
    const auto& samples = core_.pipeline.machine().digests().samples();
    zab::OwnData own{{samples.begin(), samples.end()}, damaged_, core_.pipeline.proposer().state_room().shares()};
    own.digests.push_back({core_.zxid_applied(), core_.pipeline.machine().figures().digest});
    core_.pipeline.step_zab(own, out);
}

void Member::carry_out(zab::SendPacket& send, Outputs& out) {
    peers_.send(send.link, send.packet, out);
    const auto type = send.packet.type;
    auto& counters = core_.status.counters;
    if (type == wire::PacketType::kDiff || type == wire::PacketType::kTrunc) ++counters.syncs_log;
    if (type == wire::PacketType::kSnap) ++counters.syncs_snapshot;
    using enum wire::PacketType;
    if (type != kCommit && type != kInform && type != kCommitAndActivate && type != kInformAndActivate) return;
    learners_.note_committed(send.link, send.packet.zxid);
    if (learners_.is_zookeeper(send.link)) answer_learners(out);
}

void Member::carry_out(zab::ReceiveSnapshot& receive, Outputs&) {
    peers_.receive_snapshot(receive, [this](SessionId session) {
        return core_.zab().hard_state().mixed() || core_.pipeline.sessions().has_zookeeper_password(session);
    });
}

void Member::carry_out(zab::InstallSnapshot&, Outputs& out) {
    core_.pipeline.begin_replacement(peers_.take_snapshot(), out);
}

void Member::carry_out(zab::LearnerChanged& changed, Outputs& out) {
    if (changed.up_to_date) {
        learners_.add(changed.link, changed.committed_known, changed.zabd);
    } else {
        learners_.remove(changed.link);
        sessions_.miss(changed.link, core_.now.monotonic);
        std::erase_if(deferred_, [&](const zab::PacketForCore& from) { return from.link == changed.link; });
    }
    const auto* what = changed.up_to_date ? " is up to date" : " is gone";
    out.items.emplace_back(
        Event{Event::Kind::kPeer, SessionId::kNone, core_.zxid_applied(), zab::server_name(changed.server) + what});
}

void Member::carry_out(zab::Unserved& unserved, Outputs& out) {
    out.items.emplace_back(
        Event{Event::Kind::kUnserved, SessionId::kNone, core_.zxid_applied(), std::move(unserved.why)});
}

void Member::carry_out(zab::Alarm& alarm, Outputs& out) {
    out.items.emplace_back(Event{Event::Kind::kAlarm, SessionId::kNone, core_.zxid_applied(), std::move(alarm.text)});
}

void Member::carry_out(zab::Note& note, Outputs& out) {
    const auto kind = note.warning ? Event::Kind::kWarning : Event::Kind::kPeer;
    out.items.emplace_back(Event{kind, SessionId::kNone, core_.zxid_applied(), std::move(note.text)});
}

std::vector<LearnerView> Member::learners() const {
    std::vector<LearnerView> all;
    for (const auto& learner : core_.zab().learners())
        all.push_back({.server = learner.server,
                       .observer = learner.observes,
                       .up_to_date = learner.up_to_date,
                       .acked = learner.acked});
    return all;
}

// --- the role --------------------------------------------------------------------------------------------------------

void Member::start() {
    unserved_since_ = core_.now.monotonic;
    if (!core_.pipeline.alone()) begin_looking();
}

void Member::change_role(const zab::RoleChanged& changed, Outputs& out) {
    ZABD_ASSERT(!serving_);
    if (!changed.serving) {
        learners_.clear();
        deferred_.clear();
    }
    if (changed.role == zab::Role::kLooking) begin_looking();
    role_ = changed.role;
    leader_link_ = changed.link;
    if (core_.pipeline.alone()) return;
    out.items.emplace_back(
        Event{Event::Kind::kRole, SessionId::kNone, core_.zxid_applied(), described(changed), role_taken(changed)});
}

AttachmentsSeen Member::begin_serving() {
    ZABD_ASSERT(!serving_);
    ZABD_ASSERT(role_ != zab::Role::kLooking);
    ZABD_ASSERT(leads() == (leader_link_ == LinkId::kNone));
    serving_ = true;
    if (!core_.pipeline.alone()) {
        count_served();
        core_.pipeline.set_config(core_.now.wall);
    }
    if (leads()) {
        sessions_.begin_leading(core_.pipeline.sessions(), core_.now.monotonic);
    } else {
        sessions_.begin_following();
    }
    using enum AttachmentsSeen;
    if (core_.pipeline.alone()) return kAll;
    const auto before = std::exchange(epoch_served_, core_.zab().hard_state().current_epoch);
    if (!records_attachments()) return kNotAll;
    if (before == 0) return kNeverServed;
    return core_.zab().recorded().first <= before ? kAll : kNotAll;
}

void Member::stop_serving() {
    ZABD_ASSERT(serving_);
    serving_ = false;
    unserved_since_ = core_.now.monotonic;
    core_.pipeline.discard_proposals();
    sessions_.stop();
    attachments_.discard_proposals();
    local_sessions_.clear();
    syncs_.clear();
    forwarded_.clear();
    changing_members_ = false;
}

bool Member::available() const { return serving_ && core_.zab().serving() && (!leads() || core_.zab().accepts()); }

// --- figures ---------------------------------------------------------------------------------------------------------

void Member::begin_looking() {
    looking_ = true;
    looking_since_ = core_.now.monotonic;
    ++core_.status.counters.lookings;
}

/// zab reports a role only once it serves. The election is over earlier.
void Member::note_election() {
    if (!looking_ || core_.zab().role() == zab::Role::kLooking) return;
    looking_ = false;
    leader_known_at_ = core_.now.monotonic;
    core_.status.counters.election.add(core_.ms_since(looking_since_));
}

void Member::count_served() {
    ++core_.status.elections;
    core_.status.election_last = core_.now.monotonic - unserved_since_;
    note_election();
    auto& counters = core_.status.counters;
    counters.unavailable.add(core_.ms_since(unserved_since_));
    if (leads()) counters.unavailable_leading.add(core_.ms_since(unserved_since_));
    if (role_ == zab::Role::kFollowing) counters.follower_sync.add(core_.ms_since(leader_known_at_));
    if (role_ == zab::Role::kObserving) counters.observer_sync.add(core_.ms_since(leader_known_at_));
}

void Member::applied(const wire::TxnHeader& header, Outputs& out) {
    const auto& open = core_.pipeline.sessions();
    if (header.type == wire::OpCode::kCreateSession) {
        // Its timeout runs from here, not from the answer: the client may have left before that. A learner reports
        // only its own clients, or the leader would miss the session with the wrong learner.
        if (leads()) touch(header.session, open.all().at(header.session));
    } else if (header.type == wire::OpCode::kCloseSession) {
        sessions_.remove(header.session);
        attachments_.remove(header.session);
        if (serving_ && leads() && core_.zab().hard_state().mixed())
            local_sessions_.note_end(header.session, core_.now.monotonic);
    } else if (header.type != wire::OpCode::kError) {
        leader_refuses_ = false;
    } else if (open.is_open(header.session)) {
        const auto error = core_.pipeline.changes().results.front().error;
        leader_refuses_ = leader_refuses_ || error == wire::ErrorCode::kSystemError;
        if (const auto member = wire::attached_member(header, error)) {
            attachments_.apply(header.session, {*member, header.zxid});
            if (member != core_.options.server) clients_.session_moved(header.session, out);
        }
    }
    ZABD_ASSERT(forwarded_.empty() || !leads());
    if (!forwarded_.empty() && forwarded_.front() == std::pair(header.session, header.xid)) pop_forwarded();
    count_applied(header);
}

void Member::count_applied(const wire::TxnHeader& header) {
    if (!serving_) return;
    auto& counters = core_.status.counters;
    if (leads()) {
        ++counters.commits;
        counters.commit_time.add(core_.ms_since(core_.pipeline.times_of_applied().logged));
    } else {
        ++counters.commits_received;
    }
    const auto took = static_cast<std::int64_t>(core_.now.wall) - header.time_ms;
    if (took >= 0) counters.propagation.add(static_cast<std::uint64_t>(took));  // else the clocks differ
}

}  // namespace zabd::core
