#include "tests/sim/degraded/progress.hpp"

#include <utility>

namespace zabd::sim::degraded {

void ProgressChecker::on_client_sent(ClientId client, const Sent&) {
    auto& wait = waits_[client];
    if (wait.requests++ == 0) wait.since = course_.now();
}

void ProgressChecker::on_client_reply(ClientId client, const Sent& sent, const wire::ReplyHeader&, std::string_view) {
    if (sent.op == wire::OpCode::kPing) return;
    if (course_.running() && course_.plan().equal_shares) ++answers_[client];
    auto& wait = waits_.at(client);
    wait.since = course_.now();
    if (--wait.requests == 0) waits_.erase(client);
}

void ProgressChecker::on_batch_end(const BatchEnd& end, const Model&) {
    if (!course_.running()) {
        epoch_ = end.status.epoch;
        return check_shares();
    }
    if (course_.plan().keeps_epoch && end.status.epoch > epoch_)
        findings_.add("I-STABLE", fmt::format("server {} enters epoch {}", number(end.server), end.status.epoch));
    check_waits();
}

void ProgressChecker::check_shares() {
    const auto answers = std::exchange(answers_, {});
    for (const auto& [client, count] : answers)
        for (const auto& [other, more] : answers)
            if (more >= 2 * count)
                findings_.add("I-FAIR",
                              fmt::format("client {} has {} answers, client {} has {}", client, count, other, more));
}

void ProgressChecker::check_waits() {
    constexpr Duration kSampleInterval = milliseconds(20);
    if (course_.now() - sampled_ < kSampleInterval) return;
    sampled_ = course_.now();
    const auto& plan = course_.plan();
    const auto deadline = course_.now() - plan.wait_max() - 2 * course_.lasting_lag();  // to rejoin, and to write
    if (course_.calm_since() >= deadline) return;
    for (const auto& [client, wait] : waits_) {
        const auto place = plan.clients[client].place;
        if (wait.since < deadline - course_.disk_backlog(place) && !course_.dead(client) && plan.keeps_up(place))
            findings_.add("I-STARVE",
                          fmt::format("client {} has had no answer from server {} for over {} ms", client,
                                      number(course_.member_of(client).id()), plan.wait_max() / milliseconds(1)));
    }
}

}  // namespace zabd::sim::degraded
