#include "zab/election/ranking.hpp"

#include <tuple>

namespace zabd::zab {
namespace {

constexpr Millis kPreferenceWindow{1000};  // from the beginning of a round on

}  // namespace

void Ranking::begin(Instant now) { counts_until_ = now + kPreferenceWindow; }

bool Ranking::expire(Instant now) {
    if (!counts_until_ || now < *counts_until_) return false;
    counts_until_.reset();
    return true;
}

bool Ranking::beats(const Vote& vote, const Vote& other) const {
    const auto leader = server_id(vote.leader);
    if (!leader || !membership_.may_lead(*leader)) return false;
    const auto rank = [this](const Vote& one) {
        const auto server = server_id(one.leader);
        const auto preference = counts_until_ && server ? preference_of(*server) : Preference{};
        return std::tuple(one.zxid >= 0 && !(server && unlisted_.contains(*server)), one.epoch, one.zxid,
                          preference.has_disk_space, preference.priority, -preference.remoteness, one.leader);
    };
    return rank(vote) > rank(other);
}

Ranking::Preference Ranking::preference_of(ServerId voter) const {
    const auto found = preferences_.find(voter);
    return found == preferences_.end() ? Preference{} : found->second;
}

}  // namespace zabd::zab
