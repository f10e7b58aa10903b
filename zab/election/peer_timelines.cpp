#include "zab/election/peer_timelines.hpp"

#include "base/assert.hpp"
#include "zab/branches.hpp"
#include "zab/membership.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {
namespace {

constexpr Millis kForeignPause{600'000};  // between two log lines about the same server

/// The sender announces no ensemble's number, and its vote has another server's zxid: it votes for us, or has no
/// records. So the message does not show data of another ensemble.
bool is_supporter_without_id(const wire::Notification& received, ServerId self) {
    return received.zabd && received.zabd->ensemble == 0 &&
           (server_id(received.leader) == self || received.zabd->branch.last == Zxid{});
}

}  // namespace

void PeerTimelines::begin(const HistoryIdentity& identity, Epoch current_epoch, bool has_records,
                          ArchiveEnds archived) {
    archived_ = std::move(archived);
    identity_ = identity;
    current_epoch_ = current_epoch;
    has_records_ = has_records;
}

void PeerTimelines::established(const HistoryIdentity& identity, Epoch epoch) {
    identity_ = identity;
    identity_.branch = epoch_branch(identity.branch.timelines, epoch);
    current_epoch_ = epoch;
    archived_ = {};
}

HistoryMatch PeerTimelines::match_of(ServerId server) const {
    const auto last = heard_.messages().find(server);
    if (last == heard_.messages().end() || !has_records_) return HistoryMatch::kSame;
    return match_history(identity_, current_epoch_, last->second.notification);
}

const Branch* PeerTimelines::branch_of(ServerId server) const {
    if (server == self_) return &identity_.branch;
    const auto last = heard_.messages().find(server);
    if (last == heard_.messages().end()) return nullptr;
    const auto& received = last->second.notification.zabd;
    return received && !received->branch.timelines.empty() ? &received->branch : nullptr;
}

/// A server without timelines does not say what it has.
bool PeerTimelines::behind_archive(ServerId server) const {
    const auto* branch = branch_of(server);
    return branch != nullptr && !archived_.why_behind(*branch).empty();
}

bool PeerTimelines::refuses(ServerId voter, ServerId candidate) const {
    const auto* branch = branch_of(voter);
    const auto* offered = branch_of(candidate);
    return branch != nullptr && offered != nullptr && !may_follow(*branch, *offered);
}

bool PeerTimelines::may_elect(const Vote& vote, const Vote& own) const {
    const auto leader = server_id(vote.leader);
    ZABD_ASSERT(leader.has_value());
    if (behind_archive(*leader)) return false;
    const auto relation = match_of(*leader);
    return relation == HistoryMatch::kSame || (relation == HistoryMatch::kSibling && vote.zxid == own.zxid);
}

bool PeerTimelines::foreign_server_serves() const {
    return std::ranges::any_of(heard_.messages(), [&](const auto& entry) {
        const auto& received = entry.second.notification.zabd;
        return received && received->established && foreign(entry.first);
    });
}

void PeerTimelines::report(Instant now, ServerId server, std::vector<Output>& out) {
    if (match_of(server) == HistoryMatch::kSame) return;
    const auto reported = reported_at_.find(server);
    if (reported != reported_at_.end() && now - reported->second < kForeignPause) return;
    reported_at_[server] = now;
    if (!foreign(server)) {
        out.emplace_back(
            Note{server_name(server) +
                     " was restored from the same state by another command, and has written since, so it gets no vote "
                     "from this server. If the last restore has missed it, stop it and move zabd/ out of its dataDir",
                 true});
        return;
    }
    out.emplace_back(Note{why_foreign(server), true});
}

std::string PeerTimelines::why_foreign(ServerId server) const {
    const auto received = heard_.messages().at(server).notification.zabd.value_or(wire::NotificationExtension{});
    const bool forked = compare(identity_.branch, received.branch) == Relation::kForked &&
                        !zab::foreign(identity_, {.ensemble = received.ensemble, .history_id = received.history});
    if (!forked) {
        return server_name(server) +
               " has the history of another ensemble (cluster ID mismatch), so it cannot join this server. Decide "
               "whose data to keep. Then stop the server whose data you discard, and move zabd/ out of its dataDir, or "
               "ZooKeeper's version-2";
    }
    return "the history has forked: " + server_name(server) + " has " + branch_text(received.branch) +
           ", and this server has " + branch_text(identity_.branch) +
           ". One of them was copied, rolled back or started alone. To discard a branch, stop its servers and run "
           "`mv zabd zabd.forked` in their dataDir and dataLogDir. To keep a minority's branch, use zabd recover";
}

std::string PeerTimelines::why_blocked() const {
    const auto& heard = heard_.messages();
    // A message without records may date from before the ensemble was founded, when each server had a key of its own.
    const auto other = std::ranges::find_if(heard, [&](const auto& entry) {
        const auto& received = entry.second.notification;
        return received.zxid > 0 && !is_supporter_without_id(received, self_) && foreign(entry.first);
    });
    if (other != heard.end()) return " Also, " + why_foreign(other->first) + ".";
    const auto why = archived_.why_behind(identity_.branch);
    if (why.empty()) return {};
    return " This server " + why +
           ", so it waits for a leader that is up to date. If all members were rolled back, use zabd restore to get "
           "the "
           "archive's state, or zabd recover to continue this one as a new history.";
}

}  // namespace zabd::zab
