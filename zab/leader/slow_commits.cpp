#include "zab/leader/slow_commits.hpp"

#include "zab/membership.hpp"

namespace zabd::zab {
namespace {

constexpr double kSlowShare = 1.0 / 512;  // of a new sample in the average
constexpr double kQuickShare = 1.0 / 4;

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
    if (!usual_ms_) usual_ms_ = lately_ms_ = took_ms;
    lately_ms_ += (took_ms - lately_ms_) * kQuickShare;
    std::optional<std::string> text;
    if (lately_ms_ > kLeastMs && lately_ms_ > kTimes * *usual_ms_ && now >= quiet_until_.value_or(now)) {
        quiet_until_ = now + kPause;
        text = line(took);
    }
    *usual_ms_ += (took_ms - *usual_ms_) * kSlowShare;
    sample_.reset();
    return text;
}

std::string SlowCommits::line(Millis took) const {
    auto text = "writes have become slow: the last one was on the disks of a quorum after " + ms(took) + ", usually " +
                ms(Millis(static_cast<std::int64_t>(*usual_ms_))) + ".";
    for (const auto& [server, time] : sample_->took)
        text += (server == self_ ? " Our disk had it after " : " " + server_name(server) + " after ") + ms(time) + ".";
    return text;
}

}  // namespace zabd::zab
