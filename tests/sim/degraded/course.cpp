#include "tests/sim/degraded/course.hpp"

#include <algorithm>
#include <utility>

namespace zabd::sim::degraded {

bool serves_as(const Server& server, core::ServerState state) {
    if (!server.up() || server.paused()) return false;
    const auto status = server.status();
    return status.serving && status.state == state;
}

Course::Course(Stage& stage, const Plan& plan, Mesh& mesh, std::vector<Server*> members)
    : stage_(stage), plan_(plan), mesh_(mesh), members_(std::move(members)) {}

template <class Visit>
void Course::for_each_path(const Visit& visit) const {
    for (const auto* from : members_)
        for (const auto* to : members_)
            if (from != to) visit(from->id(), to->id());
}

void Course::start() {
    began_ = now();
    stage_.trace.event("degraded: links {} bytes/s, drain time {} ms", plan_.link_bytes_per_s,
                       plan_.drain_time() / milliseconds(1));
    for_each_path([&](ServerId from, ServerId to) { mesh_.set_bandwidth(from, to, plan_.link_bytes_per_s); });
    for (Place place = 0; place < members_.size(); ++place) {
        auto& member = *members_[place];
        stage_.trace.event("degraded: server {} has place {}, syncs of {} ms{}", number(member.id()), place,
                           plan_.disk_at(place) / milliseconds(1), place == plan_.down ? ", and is down" : "");
        member.set_disk_latency(plan_.disk_at(place));
        if (place == plan_.down) member.kill();
    }
    for (const auto& one : plan_.interruptions) stage_.queue.after(one.begin, [this, one] { interrupt(one); });
    stage_.queue.after(plan_.course, [this] { heal(); });
}

void Course::interrupt(const Interruption& interruption) {
    const auto length = interruption.length;
    if (interruption.kind == Interruption::Kind::kOutage) {
        stage_.trace.event("degraded: no network for {} ms", length / milliseconds(1));
        stage_.faults.add(Fault::kCutFromPeers);
        incidents_.push_back({now(), length});
        for_each_path([&](ServerId from, ServerId to) {
            mesh_.cut(from, to);
            stage_.queue.after(length, [this, from, to] { mesh_.mend(from, to); });
        });
        return;
    }
    const bool of_leader = interruption.kind == Interruption::Kind::kLeaderStall;
    const auto state = of_leader ? core::ServerState::kLeading : core::ServerState::kFollowing;
    auto candidates = members_;
    std::erase_if(candidates, [&](const auto* one) { return !serves_as(*one, state); });
    if (candidates.empty()) return;
    auto* member = stage_.random.pick(std::span(candidates));
    stage_.faults.add(Fault::kPause);
    incidents_.push_back({now(), length, member});
    member->pause(length);
}

void Course::heal() {
    stage_.trace.event("degraded: all is healed");
    mesh_.heal();
    for (auto* member : members_) member->heal();
}

bool Course::dead(ClientId client) const {
    const auto dies = plan_.clients[client].dies;
    return began_ && dies && now() >= *began_ + *dies;
}

bool Course::serves(const Server& member) const {
    if (member.paused() || !member.status().serving) return false;
    if (!incidents_.empty() && !incidents_.back().stalled && now() < incidents_.back().end()) return false;
    return std::ranges::any_of(members_, [](const auto* one) { return serves_as(*one, core::ServerState::kLeading); });
}

Duration Course::lasting_lag() const {
    Duration lag{0};
    if (plan_.link_bytes_per_s == 0 || !plan_.saturated()) return lag;
    for (const auto& incident : incidents_) lag += incident.length + plan_.drain_time();
    return lag;
}

Duration Course::disk_backlog(Place place) const {
    constexpr Duration kSlowDisk = milliseconds(100);
    Duration backlog{0};
    if (plan_.disk_at(place) < kSlowDisk || !plan_.saturated()) return backlog;
    for (const auto& incident : incidents_)
        if (incident.stalled == members_[place]) backlog += incident.length;
    return backlog;
}

Time Course::calm_since() const {
    return incidents_.empty() ? *began_ : incidents_.back().end() + plan_.recovery_time();
}

}  // namespace zabd::sim::degraded
