#include "zab/leader/broadcast.hpp"

#include "base/assert.hpp"
#include "base/bytes.hpp"
#include "zab/epoch_floor.hpp"
#include "zab/membership.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace zabd::zab {

void Broadcast::begin(Instant now, Outputs& out) {
    ZABD_ASSERT(durable_.empty());
    ZABD_ASSERT(replica_.durable() == epoch_.history_initial());
    count_own_log(now);
    members_.commit_announced();
    hard_state_.save_members(out);
    replica_.commit(epoch_.history_initial(), out);
    update_members();
    replica_.deliver(out);
    for (auto& [link, learner] : learners_)
        if (learner.phase() == LearnerHandler::Phase::kAcked) add(now, learner, out);
}

void Broadcast::add(Instant now, LearnerHandler& learner, Outputs& out) {
    ZABD_ASSERT(!durable_.contains(learner.server()));  // what it acknowledged on an earlier link is forgotten
    learner.finish_sync(now, learners_.confirmed_at(), out);
    if (learner.votes()) durable_[learner.server()] = learner.feed().acked();
    learners_.end_mixed_if_all_are_zabd(out);
    out.emplace_back(LearnerChanged{.link = learner.link(),
                                    .server = learner.server(),
                                    .up_to_date = true,
                                    .zabd = learner.info().zabd,
                                    .committed_known = learner.feed().committed_known()});
}

// --- proposals -------------------------------------------------------------------------------------------------------

Zxid Broadcast::next_zxid() const {
    const auto last = epoch_.proposed();
    // A successor gets a higher epoch from its election (succession.hpp). A standalone server has to pick one here.
    if (const auto& state = replica_.hard_state();
        epoch_.standalone() &&
        (state.lineage.unused(last) || state.accepted_epoch > std::max(last.epoch(), kFloorsFrom)))
        return Zxid::of(state.accepted_epoch + 1, 1);
    if (last.counter() < replica_.options().counter_max) return Zxid::of(last.epoch(), last.counter() + 1);
    ZABD_ASSERT(epoch_.standalone());
    ZABD_ASSERT(last.epoch() < std::numeric_limits<Epoch>::max());
    return Zxid::of(last.epoch() + 1, 1);
}

void Broadcast::propose(Instant now, const Submit& submit, Outputs& out) {
    ZABD_ASSERT(epoch_.established());
    ZABD_ASSERT(!members_.proposed());
    ZABD_ASSERT(submit.zxid == next_zxid());
    ZABD_ASSERT(epoch_.standalone() || submit.zxid.epoch() == epoch_.number());
    // A standalone server has no election, so the first write after its start begins a timeline (base/timeline.hpp).
    if (epoch_.standalone() && (replica_.history().last() == epoch_.history_initial() || submit.zxid.counter() == 1))
        hard_state_.begin_timeline(submit.zxid, replica_.log_state());
    slow_commits_.proposed(now, submit.zxid);
    const auto appended = replica_.append({submit.zxid, Bytes::copy_of(submit.txn)}, out);
    ZABD_ASSERT(appended.has_value());
    if (members_.proposed()) update_members();
    for (auto& [link, learner] : learners_) learner.send_records(now, out);
}

// --- commits ---------------------------------------------------------------------------------------------------------

void Broadcast::count_ack(Instant now, const LearnerHandler& learner) {
    ZABD_ASSERT(learner.up_to_date());
    ZABD_ASSERT(learner.votes());
    auto& durable = durable_[learner.server()];
    ZABD_ASSERT(learner.feed().acked() >= durable);
    durable = learner.feed().acked();
    slow_commits_.durable(now, learner.server(), durable);
}

void Broadcast::count_own_log(Instant now) {
    ZABD_ASSERT(epoch_.established());
    const auto self = replica_.options().self;
    durable_[self] = replica_.durable();
    slow_commits_.durable(now, self, replica_.durable());
}

void Broadcast::commit(Instant now, Outputs& out) {
    ZABD_ASSERT(epoch_.established());
    const auto quorum_durable = members_.joint().committed(durable_);
    ZABD_ASSERT(quorum_durable <= replica_.history().last());
    if (quorum_durable > replica_.committed()) {
        const bool reconfigures = members_.proposed() && members_.proposed()->version() <= quorum_durable;
        replica_.commit(quorum_durable, out);
        if (reconfigures) activate(out);
        if (auto line = slow_commits_.committed(now, quorum_durable)) out.emplace_back(Note{std::move(*line), true});
        for (auto& [link, learner] : learners_) {
            learner.send_commits(out);
            if (learner.feed().observes() || reconfigures) learner.send_records(now, out);
        }
    }
    replica_.deliver(out);
}

// --- reconfiguration -------------------------------------------------------------------------------------------------

void Broadcast::update_members() {
    for (auto& [link, learner] : learners_) {
        learner.update_members();
        if (learner.votes() && learner.up_to_date()) durable_[learner.server()] = learner.feed().acked();
    }
}

/// A quorum of the new members has our whole history, so one of them can lead if we may not.
void Broadcast::activate(Outputs& out) {
    ZABD_ASSERT(!members_.proposed());
    update_members();
    learners_.end_mixed_if_all_are_zabd(out);
    const auto self = replica_.options().self;
    // If all disks are full there is no successor, and an election decides.
    epoch_.designate(members_.committed().version(),
                     epoch_.removed() ? learners_.best_successor(0).value_or(self) : self);
}

namespace {

constexpr double kUsualWeight = 1.0 / 512;  // of a new sample in the average
constexpr double kRecentWeight = 1.0 / 4;

std::string ms(Millis time) { return std::to_string(time.count()) + " ms"; }

}  // namespace

void SlowCommits::proposed(Instant now, Zxid zxid) {
    if (!sample_) sample_ = {.zxid = zxid, .proposed_at = now, .took = {}};
}

void SlowCommits::durable(Instant now, ServerId voter, Zxid up_to) {
    if (sample_ && up_to >= sample_->zxid) sample_->took.emplace(voter, now - sample_->proposed_at);
}

std::optional<std::string> SlowCommits::committed(Instant now, Zxid up_to) {
    if (!sample_ || up_to < sample_->zxid) return std::nullopt;
    const auto took = now - sample_->proposed_at;
    const auto took_ms = static_cast<double>(took.count());
    if (!usual_ms_) usual_ms_ = recent_ms_ = took_ms;
    recent_ms_ += (took_ms - recent_ms_) * kRecentWeight;
    std::optional<std::string> text;
    if (recent_ms_ > kLeastMs && recent_ms_ > kTimes * *usual_ms_ && now >= quiet_until_.value_or(now)) {
        quiet_until_ = now + kPause;
        text = line(took);
    }
    *usual_ms_ += (took_ms - *usual_ms_) * kUsualWeight;
    sample_.reset();
    return text;
}

std::string SlowCommits::line(Millis took) const {
    const bool alone = sample_->took.size() == 1;  // one disk was a quorum
    auto text = std::string("writes have become slow: the last one was on ") +
                (alone ? "disk" : "the disks of a quorum") + " after " + ms(took) + ", usually " +
                ms(Millis(static_cast<std::int64_t>(*usual_ms_))) + ".";
    if (alone) return text;
    for (const auto& [server, time] : sample_->took)
        text += (server == self_ ? " Our disk had it after " : " " + server_name(server) + " after ") + ms(time) + ".";
    return text;
}

}  // namespace zabd::zab
