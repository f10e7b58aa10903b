#include "tests/sim/operator.hpp"

#include "tests/sim/world.hpp"

#include <algorithm>

namespace zabd::sim {

wire::EnsembleServer line_of(ServerId server, bool observer) {
    return {"s" + std::to_string(number(server)), 2888, 3888, observer, wire::Endpoint{"0.0.0.0", 2181}};
}

std::string file_of(ServerId server, wire::EnsembleLines members) {
    if (members.servers.emplace(server, line_of(server, true)).second) members.version = {};
    return config_text_of(members);
}

Operator::Operator(World& world, Duration course)
    : world_(world), stage_(world.stage()), interval_(course / (8 << stage_.random.below(5))) {}

void Operator::wait() {
    stage_.queue.after(stage_.random.between(interval_ / 8, interval_ * 2), [this] {
        if (stopped_) return;
        act();
        wait();
    });
}

void Operator::act() {
    disk_lost_ = disk_lost_ && !world_.converged();
    const auto* leader = world_.leader();
    if (disk_lost_ || !leader) return;
    const auto members = leader->core().inspect().members().committed().lines;
    asked_at_ = stage_.queue.now();
    for (auto racing = stage_.random.per_mille(200) ? 2 : 1; racing > 0; --racing) {
        const auto request = drawn_request(members);
        world_.clients()[stage_.random.below(world_.clients().size())]->ask_if_open(request);
    }
    // The moments between a proposal and its commit are too short for faults that come by themselves.
    if (stage_.random.per_mille(300))
        world_.nemesis().act_after(stage_.random.mostly_short(Duration(100), milliseconds(100)));
}

ClientRequest Operator::drawn_request(const wire::EnsembleLines& members) {
    auto& random = stage_.random;
    const auto server = world_.servers()[random.below(world_.servers().size())]->id();
    wire::ReconfigRequest request;
    std::string text;
    if (!members.groups.empty() || random.coin()) {
        request.new_members = text = lines_text_of(drawn_members());
    } else if (random.per_mille(300)) {
        request.leaving = text = std::to_string(number(server));
    } else {
        request.joining = text = server_line(server, line_of(server, random.per_mille(300)));
    }
    if (random.coin()) request.config_version = static_cast<std::int64_t>(members.version.value);
    return {.op = wire::OpCode::kReconfig, .path = "/zookeeper/config", .body = wire::encoded(request)};
}

/// Not always valid ones.
wire::EnsembleLines Operator::drawn_members() {
    auto& random = stage_.random;
    wire::EnsembleLines lines;
    for (const auto& server : world_.servers())
        if (random.per_mille(750)) lines.servers[server->id()] = line_of(server->id(), random.per_mille(200));
    if (random.per_mille(850)) return lines;
    for (const auto voter : lines.voters()) {
        lines.groups[static_cast<std::int64_t>(random.below(3))].insert(voter);
        lines.weights[voter] = static_cast<std::int64_t>(random.below(3));
    }
    return lines;
}

bool Operator::spares_disk_of(Server& server) {
    if (!world_.converged() || stage_.queue.now() - asked_at_ < milliseconds(200)) return false;
    const auto& members = world_.leader()->core().inspect().members().committed();
    const auto is_settled = [&](const auto& one) {
        return one->hard_state().members == members.text && !one->core().inspect().members().proposed() &&
               one->status().outstanding == 0;
    };
    const auto is_idle = [](const auto& client) { return !client->waits_for(wire::OpCode::kReconfig); };
    auto others = members.membership.voters();
    others.erase(server.id());
    if (!std::ranges::all_of(world_.members(), is_settled) || !std::ranges::all_of(world_.clients(), is_idle) ||
        !members.membership.has_quorum(others))
        return false;
    server.set_file(members.text);
    return disk_lost_ = true;
}

}  // namespace zabd::sim
