#include "zab/succession.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "wire/server_lines.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/epoch_floor.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::zab {
namespace {

/// A day. A restore has raised the epoch already, and a wrong clock must not put it out of the next one's reach.
constexpr Epoch kAdvanceMax = 86'400;
/// Two servers that look for a leader would otherwise answer each other without a pause.
constexpr Millis kAnswerInterval{300};

/// An ensemble has written the end of this branch. A server that ran alone may have been a drill.
bool written_by_ensemble(const Branch& branch) {
    const auto* writer = find_writer(branch.timelines, branch.last);
    return writer != nullptr && !writer->alone;
}

bool is_empty(const HardState& state) { return state.accepted_epoch == 0 && !state.has_history; }

bool may_be_same_server(const wire::EnsembleServer& one, const wire::EnsembleServer& other) {
    const auto ours = one.election_endpoints(), theirs = other.election_endpoints();
    const auto matches = [](const wire::Endpoint& a, const wire::Endpoint& b) {
        return a.port == b.port && (a.host == b.host || wire::is_wildcard(a.host) || wire::is_wildcard(b.host));
    };
    return std::ranges::find_first_of(ours, theirs, matches) != ours.end();
}

}  // namespace

void Succession::start(Outputs& out) {
    const auto& state = replica_.hard_state();
    const bool standalone = replica_.options().standalone();
    inspected_ = standalone && !std::ranges::all_of(state.timelines, &Timeline::sole_voter);
    inquires_ = !standalone && state.lineage.unused(replica_.history().last());
    rival_heard_at_ = replica_.uptime();
    if (fenced()) out.emplace_back(Alarm{why_aside()});
}

void Succession::fence(const std::string& cause, Outputs& out) {
    if (fenced() || !replica_.hard_state().has_history) return;
    inspected_ = false;
    hard_state_.fence(out);
    ZABD_ASSERT(fenced());
    out.emplace_back(Alarm{cause + ", so " + why_aside()});
}

void Succession::on(const ElectionMessage& message, Outputs& out) {
    const auto& received = message.notification;
    if (is_empty(replica_.hard_state()) && !message.unauthenticated) check_lines(message, out);
    if (!received.zabd || fenced()) return;
    if (!claimed_by_ && claims_sole_voter(message)) {
        claimed_by_ = message.from;
        out.emplace_back(Alarm{why_aside()});
    }
    if (received.zabd->earlier_data && !message.unauthenticated) peer_has_earlier_data_ = true;
    const bool serves = received.zabd->established && received.state != wire::PeerState::kLooking;
    if (!has_other_history(received)) return;
    const auto& state = replica_.hard_state();
    // With our quorums, it would be a clone's disk on one of our members, or have left us no quorum.
    const bool has_served = serves || (written_by_ensemble(received.zabd->branch) && has_other_quorums(received));
    const auto epoch = serves ? received.epoch : std::int64_t{received.zabd->branch.last.epoch()};
    const bool later = received.zabd->restored && !has_purpose(received.zabd->history, Purpose::kDrill) &&
                       std::cmp_greater(epoch, state.accepted_epoch);
    if (has_served && later && !message.unauthenticated && is_at_members_address(message)) {
        fence(server_name(message.from) + " has the history of another ensemble", out);
    } else if (serves && state.lineage.restored()) {
        const bool is_news = !rival();
        rival_ = message.from;
        rival_heard_at_ = replica_.uptime();
        awaits_restart_ = awaits_restart_ || (inquires_ && has_other_quorums(received));
        if (is_news && inquires_) out.emplace_back(Alarm{why_aside()});
    }
}

/// A machine that replaces a dead one differs only in its own line, or shares a quorum. If the sender's line differs
/// too, the lists only spell the addresses differently. Without reconfiguration, nobody adopts another's members.
void Succession::check_lines(const ElectionMessage& message, Outputs& out) {
    if (replica_.members().fixed()) return;
    const auto& ours = replica_.members().committed();
    if (ours.version() != wire::version_in(replica_.options().config_text)) return;  // adopted: no edit would help
    const auto theirs = wire::readable_server_lines(message.notification.config);
    std::set<ServerId> same, elsewhere;
    for (const auto& [id, line] : ours.lines.servers)
        if (theirs.servers.contains(id))
            (may_be_same_server(line, theirs.servers.at(id)) ? same : elsewhere).insert(id);
    const auto self = replica_.options().self;
    if (same.contains(self) && message.notification.state == wire::PeerState::kLeading) stray_line_.reset();
    if (stray_line_ || theirs.version <= ours.version() || !same.contains(message.from)) return;
    if (!elsewhere.contains(self) || elsewhere.size() == 1 || ours.membership.has_quorum(same)) return;
    stray_line_ = message.from;
    out.emplace_back(Alarm{why_aside()});
}

bool Succession::claims_sole_voter(const ElectionMessage& message) const {
    const auto& received = message.notification;
    const auto& state = replica_.hard_state();
    const auto& ours = replica_.members().latest();
    const auto self = replica_.options().self;
    // After a reconfig or a recovery, former members may have come back.
    const bool always_alone = ours.membership.voters().size() == 1 && ours.membership.votes(self) &&
                              ours.version().counter() == 0 && !state.lineage.restored();
    if (!always_alone || !state.has_history || !received.zabd->established) return false;
    if (server_id(received.leader) == self || (message.unauthenticated && !ours.membership.observers().empty()))
        return false;
    const auto theirs = Configuration::parse(received.config);
    if (!theirs || !theirs->lines.servers.contains(self)) return false;
    auto others = theirs->membership.voters();
    others.erase(self);
    return theirs->membership.has_quorum(others);  // else the message is old: they cannot serve without us
}

/// An empty server must not carry the members of a replaced history to its successor. So it takes none from an observer
/// without a leader, and a restored server takes none from an empty one.
bool Succession::may_have_replaced_members(const wire::Notification& received) const {
    const auto& state = replica_.hard_state();
    if (is_empty(state)) return received.leader == wire::kNoVote;
    return state.lineage.restored() && !state.mixed() && received.zabd && received.zabd->ensemble == 0 &&
           !received.zabd->established;
}

/// Neither a sibling's history nor a fork of ours counts.
bool Succession::has_other_history(const wire::Notification& received) const {
    const auto& state = replica_.hard_state();
    const auto last = replica_.history().last();
    return received.zabd && last != Zxid{} &&
           foreign(identity_of(state, last),
                   {.ensemble = received.zabd->ensemble, .history_id = received.zabd->history}) &&
           match_history(replica_.identity(), state.current_epoch, received) == HistoryMatch::kForeign;
}

bool Succession::has_other_quorums(const wire::Notification& received) const {
    const auto theirs = quorums_of(wire::readable_server_lines(received.config));
    return theirs && !theirs->has_quorums_of(replica_.members().committed().membership);
}

/// If the sender's own line has a wildcard, the lines of its peers decide.
bool Succession::is_at_members_address(const ElectionMessage& message) const {
    const auto ours = wire::readable_server_lines(replica_.members().committed().text).servers;
    auto theirs = wire::readable_server_lines(message.notification.config).servers;
    const auto is_ours = [&](const auto& line) {
        return ours.contains(line.first) &&
               ours.at(line.first).election_endpoints() == line.second.election_endpoints();
    };
    const auto sender = theirs.find(message.from);
    if (sender == theirs.end() || !ours.contains(message.from)) return false;
    if (!wire::is_wildcard(sender->second.host)) return is_ours(*sender);
    theirs.erase(sender);
    return std::ranges::all_of(theirs, is_ours);
}

bool Succession::answer_due(const ElectionMessage& message) {
    const auto& state = replica_.hard_state();
    const auto& received = message.notification;
    if (!state.lineage.restored() || inquires_ || fenced()) return false;
    if (std::cmp_greater_equal(received.epoch, state.current_epoch) || !has_other_history(received)) return false;
    std::erase_if(answered_at_, [&](const auto& entry) { return replica_.uptime() - entry.second >= kAnswerInterval; });
    return answered_at_.emplace(message.from, replica_.uptime()).second;
}

/// The operator has deleted the stored members, or a former member has run alone and now leads others. Either way, its
/// former peers may have gone on without it.
bool Succession::has_left_its_quorum() const {
    const auto& timelines = replica_.hard_state().timelines;
    if (std::ranges::all_of(timelines, &Timeline::sole_voter)) return false;
    if (!timelines.back().sole_voter) return replica_.hard_state().members.empty();
    const bool wrote_alone =
        timelines.back().alone && writer_of(timelines, replica_.history().last()) == timelines.back().id;
    return wrote_alone && replica_.members().joint().voters().size() > 1;
}

Epoch Succession::begin_leading(Outputs& out) {
    ZABD_ASSERT(!stands_aside());
    const auto last = replica_.history().last();
    const auto before_now = std::max<Epoch>(epoch_floor(wall_), 1) - 1;
    const auto& state = replica_.hard_state();
    // Without a working clock, at least the original's next elections are skipped, and locks wait.
    if (replica_.holds_copy() && last != Zxid{}) {
        out.emplace_back(
            Note{"the data are a file copy, which ends with zxid=" + hex(last) +
                     ". Later writes, if there were any, are lost. A new epoch keeps fencing tokens rising",
                 true});
        return std::max({before_now, state.accepted_epoch + 1, last.epoch() + 1, kFloorsFrom + 1});
    }
    if (state.lineage.unused(last)) return std::min(before_now, state.accepted_epoch + kAdvanceMax);
    if (has_left_its_quorum()) return before_now;
    if (last != Zxid{}) return 0;
    if (evidence_.earlier_data().empty() && !peer_has_earlier_data_)
        return evidence_.has_unread_archive() ? before_now : 0;
    out.emplace_back(
        Note{"a new history begins with an empty tree, although there are earlier data. To get them back, "
             "stop all servers and use zabd restore",
             true});
    return std::max(before_now, std::min(evidence_.highest_archived().epoch(), kFloorsUntil));
}

std::string Succession::why_aside() const {
    ZABD_ASSERT(stands_aside());
    if (fenced())
        return "this server is fenced: another history counts instead of its own. It keeps its data. To join the "
               "members that serve, stop this server and move zabd/ out of its dataDir and dataLogDir. If none do, "
               "stop all servers. Then use zabd restore for the archive's state, or zabd recover for these data.";
    if (stray_line_)
        return server_name(*stray_line_) +
               " belongs to an ensemble that has this server's id and other members at other addresses, so this empty "
               "server does not join it. Correct the server lines here, and restart. A clone needs addresses of its "
               "own in every line. A member needs the lines of zabctl config.";
    if (claimed_by_)
        return "this server is configured as the only voter, but " + server_name(*claimed_by_) +
               " serves another history in an ensemble that has it as a member. So it does not serve, and keeps its "
               "data up to " +
               branch_text(replica_.identity().branch) +
               ". To join that ensemble, stop this server, list all members in its zoo.cfg, and move zabd/ out of its "
               "dataDir and dataLogDir. If these data are the right ones, empty the other members instead.";
    if (!rival_) return "these data were restored or recovered, so this server first listens for the former ensemble.";
    if (replica_.hard_state().lineage.is(Purpose::kDrill))
        return "these data are a drill, but " + server_name(*rival_) +
               " serves an ensemble that has this server as a member. Give the drill addresses of its own.";
    return server_name(*rival_) +
           " has the history of another ensemble, which has this server as a member and was still serving. So the "
           "restored or recovered data do not serve. To replace it, stop that ensemble, restore or empty its members, "
           "and restart this server: its later writes are lost. To rejoin it, stop this server and move zabd/ out of "
           "its dataDir and dataLogDir. A "
           "clone needs addresses of its own.";
}

}  // namespace zabd::zab
