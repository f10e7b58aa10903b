#include "zab/election/kin.hpp"

#include "base/assert.hpp"
#include "zab/membership.hpp"

namespace zabd::zab {
namespace {

constexpr Millis kForeignPause{600'000};  // between two log lines about the same server

}  // namespace

void Kin::begin(const HistoryIdentity& identity, Epoch current_epoch, bool has_records) {
    identity_ = identity;
    current_epoch_ = current_epoch;
    has_records_ = has_records;
}

void Kin::established(const HistoryIdentity& identity, Epoch epoch) {
    identity_ = identity;
    current_epoch_ = epoch;
}

Kinship Kin::kinship_of(ServerId server) const {
    const auto last = heard_.messages().find(server);
    if (last == heard_.messages().end() || !has_records_) return Kinship::kSame;
    return kinship(identity_, current_epoch_, last->second.notification);
}

bool Kin::may_elect(const Vote& vote, const Vote& own) const {
    const auto leader = server_id(vote.leader);
    ZABD_ASSERT(leader.has_value());
    const auto relation = kinship_of(*leader);
    return relation == Kinship::kSame || (relation == Kinship::kSibling && vote.zxid == own.zxid);
}

void Kin::report(Instant now, ServerId server, std::vector<Output>& out) {
    ZABD_ASSERT(kinship_of(server) != Kinship::kSame);
    const auto reported = reported_at_.find(server);
    if (reported != reported_at_.end() && now - reported->second < kForeignPause) return;
    reported_at_[server] = now;
    if (!foreign(server)) {
        return void(out.emplace_back(
            Note{server_name(server) +
                     " was restored from the same state by another command, and has written since, so it gets no vote "
                     "from this server. If the last restore has missed it, stop it and move zabd/ out of its dataDir",
                 true}));
    }
    out.emplace_back(Note{server_name(server) +
                              " has the history of another ensemble, so it cannot work together with this server. "
                              "To make one of them join the other, stop it and move zabd/ out of its dataDir",
                          true});
}

}  // namespace zabd::zab
