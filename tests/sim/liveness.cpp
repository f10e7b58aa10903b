#include "tests/sim/liveness.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::sim {
namespace {

constexpr Duration kLookEvery = milliseconds(100);

Zxid applied_by(const Server* server) { return server->core().inspect().zxid_applied(); }

bool serves_in(const Server& server, const std::vector<const Server*>& group) {
    const auto status = server.status();
    return status.serving && std::ranges::any_of(group, [&](const Server* leader) {
               return leader->id() == status.leader && leader->status().serving;
           });
}

}  // namespace

void Liveness::start() {
    stage_.queue.after(kLookEvery, [this] { start(); });
    look();
}

void Liveness::look() {
    if (auto group = judged_group(); group != group_) {
        group_ = std::move(group);
        waits_.clear();
    }
    for (const auto* server : group_) {
        if (serves_in(*server, group_)) {
            waits_.erase(server->id());
            continue;
        }
        const Wait begun{stage_.queue.now(), applied_by(std::ranges::max(group_, {}, applied_by))};
        auto& [since, committed, durable, applied] = waits_.try_emplace(server->id(), begun).first->second;
        if (applied < committed && (server->zxid_durable() > durable || applied_by(server) > applied))
            since += kLookEvery;
        durable = std::max(durable, server->zxid_durable());
        applied = std::max(applied, applied_by(server));
        if (stage_.queue.now() - since >= kBound)
            violated("I-SOON", fmt::format("server {} can reach a quorum, and has not served since {} ms",
                                           number(server->id()), since.count() / 1000));
    }
}

Liveness::Group Liveness::judged_group() const {
    for (const auto& first : servers_) {
        if (!well(*first)) continue;
        Group group;
        for (const auto& server : servers_)
            if (server == first || (well(*server) && reach(*first, *server))) group.push_back(server.get());
        if (is_judged(group)) return group;
    }
    return {};
}

bool Liveness::is_judged(const Group& group) const {
    std::set<ServerId> ids;
    for (const auto* server : group) ids.insert(server->id());
    if (!group.front()->core().inspect().members().committed().membership.has_quorum(ids)) return false;
    return std::ranges::all_of(servers_, [&](const auto& other) {
        const bool inside = ids.contains(other->id());
        if (!inside && (!other->votes() || !other->up() || other->paused())) return true;
        return std::ranges::all_of(group, [&](const Server* one) {
            if (inside) return one == other.get() || reach(*one, *other);
            return mesh_.is_cut(one->id(), other->id()) && mesh_.is_cut(other->id(), one->id());
        });
    });
}

/// A fault must be over for one look at least, so that the shortest ones change the group too.
bool Liveness::well(const Server& server) const {
    return server.accepts() && server.hard_state().has_history && !server.core().inspect().zab().stands_aside() &&
           server.troubled_until() + kLookEvery < stage_.queue.now();
}

bool Liveness::reach(const Server& one, const Server& other) const {
    const auto before = stage_.queue.now() - kLookEvery;
    return mesh_.clear_since(one.id(), other.id(), before) && mesh_.clear_since(other.id(), one.id(), before);
}

}  // namespace zabd::sim
