#include "zab/leader/learners.hpp"

#include "base/assert.hpp"
#include "zab/heartbeats.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace zabd::zab {

using LearnerPhase = LearnerHandler::Phase;

// --- links -----------------------------------------------------------------------------------------------------------

void Learners::add(Instant now, const LinkOpened& opened) {
    ZABD_ASSERT(!opened.dialled);
    by_link_.emplace(opened.link, LearnerHandler(replica_, epoch_, now, opened));
}

std::optional<LearnerHandler> Learners::remove(LinkId link) {
    auto node = by_link_.extract(link);
    if (node.empty()) return std::nullopt;
    return std::move(node.mapped());
}

void Learners::close_all(const std::string& reason, Outputs& out) {
    for (const auto& [link, learner] : by_link_) out.emplace_back(CloseLink{link, reason});
    by_link_.clear();
}

LearnerHandler* Learners::find(LinkId link) {
    const auto found = by_link_.find(link);
    return found == by_link_.end() ? nullptr : &found->second;
}

const LearnerHandler* Learners::find(ServerId server) const {
    for (const auto& [link, learner] : by_link_)
        if (learner.phase() != LearnerPhase::kNew && learner.server() == server) return &learner;
    return nullptr;
}

LearnerHandler* Learners::find_reader(std::uint64_t tag) {
    for (auto& [link, learner] : by_link_)
        if (learner.feed().reading() == tag) return &learner;
    return nullptr;
}

void Learners::begin_sync(Instant now, LearnerHandler& learner, Outputs& out) const {
    ZABD_ASSERT(find(learner.server()) == &learner);
    learner.begin_sync(now, unreadable_after_, out);
}

void Learners::note_unreadable(Zxid after) { unreadable_after_ = std::max(unreadable_after_, std::optional(after)); }

// --- heartbeats ------------------------------------------------------------------------------------------------------

void Learners::keep_alive(Instant now, Outputs& out) {
    if (now - ping_at_ >= replica_.options().ping_interval()) {
        ping_at_ = now;
        for (auto& [link, learner] : by_link_)
            if (learner.phase() >= LearnerPhase::kNewLeader) learner.ping(out);
    }
    if (now - alive_at_ >= kHeartbeatInterval) {
        alive_at_ = now;
        count_confirmations(now);
        for (auto& [link, learner] : by_link_) learner.send_alive(now, quorum_, out);
    }
}

void Learners::count_confirmations(Instant now) {
    std::vector<std::pair<Instant, ServerId>> times{{now, self()}};
    for (const auto& [link, learner] : by_link_) {
        if (!learner.votes()) continue;
        if (const auto time = learner.liveness().confirmed_at(now)) times.emplace_back(*time, learner.server());
    }
    std::ranges::sort(times, std::greater{});
    ZABD_ASSERT(times.front().first == now);  // no learner confirms the future
    std::set<ServerId> voters;
    for (const auto& [time, server] : times) {
        voters.insert(server);
        if (membership().has_quorum(voters)) {
            quorum_.confirmed_at = std::max(quorum_.confirmed_at, time);
            return;
        }
    }
}

bool Learners::hears_quorum(Instant now, Millis within) const {
    return epoch_.standalone() || membership().has_quorum(voters_heard(now, within));
}

void Learners::check_quorum(Instant now) {
    quorum_.partitioned = epoch_.established() && !hears_quorum(now, replica_.options().sync_timeout());
}

std::string Learners::why_partitioned(Instant now) const {
    return "lost the quorum: not heard:" + voters_other_than(voters_heard(now, replica_.options().sync_timeout()));
}

std::set<ServerId> Learners::voters_heard(Instant now, Millis within) const {
    std::set<ServerId> heard{self()};
    for (const auto& [link, learner] : by_link_)
        if (learner.votes() && learner.phase() >= LearnerPhase::kAcked && learner.liveness().heard_within(now, within))
            heard.insert(learner.server());
    return heard;
}

std::string Learners::voters_other_than(const std::set<ServerId>& servers) const {
    std::string names;
    for (const auto voter : membership().voters())
        if (!servers.contains(voter)) names += " " + server_name(voter);
    return names;
}

std::set<ServerId> Learners::voters_connected(Instant now) const {
    const bool needs_promises = epoch_.phase() < LeaderEpoch::Phase::kSyncing;
    std::set<ServerId> connected{self()};
    for (const auto& [link, learner] : by_link_)
        if (learner.establishes() && !(learner.promised_before() && needs_promises) &&
            learner.liveness().heard_within(now, Millis::max()))
            connected.insert(learner.server());
    return connected;
}

std::vector<ServerId> Learners::absent() const {
    auto servers = membership().voters();
    servers.insert(membership().observers().begin(), membership().observers().end());
    servers.erase(self());
    for (const auto& [link, learner] : by_link_)
        if (learner.phase() != LearnerPhase::kNew) servers.erase(learner.server());
    return {servers.begin(), servers.end()};
}

// --- a mixed ensemble ------------------------------------------------------------------------------------------------

void Learners::set_mixed(bool mixed, Outputs& out) {
    if (mixed == replica_.hard_state().mixed()) return;
    hard_state_.set_mixed(mixed, replica_.log_state(), out);
    for (auto& [link, learner] : by_link_)
        if (learner.info().zabd && learner.phase() >= LearnerPhase::kCatchingUp) learner.ping(out);
}

void Learners::end_mixed_if_all_are_zabd(Outputs& out) {
    ZABD_ASSERT(epoch_.established());
    std::set<ServerId> seen{self()};
    for (const auto& [link, learner] : by_link_) {
        if (!learner.info().zabd && learner.phase() >= LearnerPhase::kInfo && !replica_.members().fixed()) return;
        if (learner.info().zabd && learner.up_to_date()) seen.insert(learner.server());
    }
    const auto is_seen = [&](ServerId member) { return seen.contains(member); };
    if (std::ranges::all_of(membership().voters(), is_seen) && std::ranges::all_of(membership().observers(), is_seen))
        set_mixed(false, out);
}

// --- who could lead --------------------------------------------------------------------------------------------------

bool Learners::could_lead(const LearnerHandler& learner) const {
    return learner.up_to_date() && learner.votes() && membership().may_lead(learner.server()) &&
           !unreachable_.contains(learner.server());
}

bool Learners::quorum_lags_less(Millis lag) const {
    std::set<ServerId> ahead;
    for (const auto& [link, learner] : by_link_) {
        const bool counts = epoch_.established() ? learner.up_to_date() : !learner.no_history();
        if (counts && learner.votes() && learner.lag().recent() < lag) ahead.insert(learner.server());
    }
    return membership().has_quorum(ahead);
}

/// Free disk space counts first, then low lag, then priority, then the distance to a quorum, then the server id.
std::optional<ServerId> Learners::best_successor(std::uint8_t priority_min) const {
    const LearnerHandler* best = nullptr;
    const auto rank = [this](const LearnerHandler& learner) {
        const auto remoteness = round_trips_.remoteness_in_votes(
            learner.server(), replica_.members().committed().membership, replica_.hard_state().mixed());
        return std::tuple(!learner.liveness().disk_full(), learner.lag().recent() <= Lag::kSlow,
                          learner.info().priority, -remoteness, learner.server());
    };
    for (const auto& [link, learner] : by_link_) {
        if (!could_lead(learner) || learner.feed().acked() != replica_.history().last()) continue;
        if ((replica_.disk().full() && learner.liveness().disk_full()) || learner.info().priority < priority_min)
            continue;
        if (!best || rank(learner) > rank(*best)) best = &learner;
    }
    return best ? std::optional(best->server()) : std::nullopt;
}

// --- status ----------------------------------------------------------------------------------------------------------

std::string Learners::waiting_for() const {
    std::set<ServerId> connected{self()};
    std::string loading;
    for (const auto& [link, learner] : by_link_) {
        if (learner.phase() == LearnerPhase::kNew) continue;
        connected.insert(learner.server());
        if (learner.phase() >= LearnerPhase::kOpening && learner.phase() < LearnerPhase::kAcked)
            loading += " " + learner.name();
    }
    std::string text;
    if (const auto names = voters_other_than(connected); !names.empty()) text += " Not connected:" + names + ".";
    if (!loading.empty()) text += " Receiving our history:" + loading + ".";
    return text;
}

std::size_t Learners::synced(bool observers) const {
    return static_cast<std::size_t>(std::ranges::count_if(by_link_, [&](const auto& entry) {
        const auto& learner = entry.second;
        return learner.up_to_date() && (observers ? learner.status().observes : learner.votes());
    }));
}

std::vector<LearnerStatus> Learners::statuses() const {
    std::vector<LearnerStatus> all;
    for (const auto& [link, learner] : by_link_)
        if (learner.phase() >= LearnerPhase::kInfo) all.push_back(learner.status());
    return all;
}

std::string Learners::why_cannot_reconfigure(Instant now, const Membership& next) const {
    std::set<ServerId> ready;
    std::string reasons;
    for (const auto voter : next.voters()) {
        const auto* learner = find(voter);
        const std::string why = voter == self() ? "" : learner ? learner->why_not_ready(now) : "is not connected";
        if (why.empty()) {
            ready.insert(voter);
        } else {
            reasons += (reasons.empty() ? "" : ", ") + server_name(voter) + " " + why;
        }
    }
    return next.has_quorum(ready) ? "" : reasons;
}

/// A member that missed the new key could become leader, and bring the former one back.
std::string Learners::why_cannot_rotate_key() const {
    if (replica_.hard_state().mixed()) return "a ZooKeeper server is a member, so passwords do not depend on the key";
    if (replica_.members().proposed()) return "the members are changing";
    auto missing = membership().voters();
    missing.erase(self());
    for (const auto& [link, learner] : by_link_) {
        if (learner.phase() < LearnerPhase::kPromised) continue;
        if (!learner.up_to_date()) return learner.name() + " is still synchronising";
        if (learner.exposed()) return learner.name() + " is connected without TLS";
        missing.erase(learner.server());
    }
    return missing.empty() ? "" : server_name(*missing.begin()) + " is not connected";
}

std::optional<ServerId> Learners::learner_with_fixed_members() const {
    for (const auto& [link, learner] : by_link_)
        if (learner.phase() >= LearnerPhase::kInfo && learner.info().zabd && !learner.info().reconfigures)
            return learner.server();
    return std::nullopt;
}

Zxid Learners::log_needed() const {
    auto needed = kZxidUnknown;
    for (const auto& [link, learner] : by_link_) {
        if (learner.phase() == LearnerPhase::kOpening) return Zxid{};
        if (learner.lag().current() > replica_.options().backlog_max()) continue;  // it must not fill our disk
        if (learner.phase() > LearnerPhase::kOpening) needed = std::min(needed, learner.feed().cursor());
    }
    return needed;
}

}  // namespace zabd::zab
