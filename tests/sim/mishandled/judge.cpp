#include "tests/sim/mishandled/judge.hpp"

#include "zab/configuration_tracker.hpp"

#include <algorithm>

namespace zabd::sim::mishandled {

namespace {

void demand(std::string_view invariant, const Server& server, const Writes& has, const Writes& due,
            std::string_view why) {
    if (std::ranges::includes(has, due)) return;
    const auto& [zxid, name] = *std::ranges::find_if(due, [&](const auto& write) { return !has.contains(write); });
    violated(invariant,
             fmt::format("server {} serves without /{} of {:#x}, {}", number(server.id()), name, zxid.value, why));
}

}  // namespace

Writes writes_of(const Server& server) {
    Writes writes;
    server.core().inspect().for_each_images([&](const StateImages& images) {
        for (const auto& node : images.nodes)
            if (node.record.czxid != Zxid{}) writes.emplace(node.record.czxid, node.record.name);
    });
    return writes;
}

bool serves(const Server& server) {
    return server.up() && server.status().serving && server.core().inspect().is_consistent();
}

void Judge::on_start(const Server& server, Writes archived) {
    auto& duties = duties_[server.id()];
    // A standalone server has applied its whole log by now, and a server without a history vouches for nothing.
    duties.committed = server.standalone() || !server.hard_state().has_history ? Writes{} : writes_of(server);
    duties.archived = std::move(archived);
    duties.of_majority = of_majority_;
    duties.log_end_at_start = server.zxid_durable();
    duties.checked_at.reset();
}

void Judge::check(const Server& server) {
    if (!server.up()) return;
    auto& duties = duties_[server.id()];
    const auto status = server.status();
    if (status.state == core::ServerState::kLooking && duties.of_majority.size() != of_majority_.size())
        duties.of_majority = of_majority_;
    const std::pair at(status.zxid_logged, status.epoch);
    if (!serves(server) || std::exchange(duties.checked_at, at) == at) return;

    auto has = writes_of(server);
    const auto& members = server.core().inspect().members();
    const bool alone = members.committed().membership.voters().size() == 1;
    demand("I-KEEP", server, has, duties.served_alone, "which it has written alone");
    demand("I-KEEP", server, has, duties.committed, "which it knew to be committed");
    demand("I-ARCHIVE", server, has, duties.archived, "which is in the archive");
    if (!alone && status.state == core::ServerState::kLeading)
        demand("I-MAJORITY", server, has, duties.of_majority, "which a majority has logged");
    for (const auto& write : has) {
        if (alone && write.first > duties.log_end_at_start) duties.served_alone.insert(write);
        if (alone || write.first > status.zxid_logged || !lasting_.contains(server.id())) continue;
        auto& holders = logged_by_[write];
        if (holders.insert(server.id()).second && 2 * holders.size() > voters_) of_majority_.insert(write);
    }
    duties.committed = std::move(has);
}

void Judge::check_same_history(const Server& one, const Server& other) {
    if (one.status().digest == other.status().digest) return;
    for (const auto& [server, peer] : {std::pair(&one, &other), std::pair(&other, &one)}) {
        auto due = writes_of(*peer);
        std::erase_if(due,
                      [end = server->core().inspect().zxid_applied()](const auto& write) { return write.first > end; });
        demand("I-SPLIT", *server, writes_of(*server), due, fmt::format("which server {} serves", number(peer->id())));
    }
}

}  // namespace zabd::sim::mishandled
