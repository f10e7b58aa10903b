#include "core/membership/wanted_step.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace zabd::core {

std::string WantedChange::refusal(const std::string& why) const {
    return (line ? "cannot add " : "cannot remove ") + wire::server_key(server) + " yet: " + why;
}

std::vector<WantedChange> changes_towards(const wire::EnsembleLines& members, const wire::EnsembleLines& wanted) {
    const auto voters = members.voters(), wanted_voters = wanted.voters();
    if (wanted_voters.empty()) return {};
    const bool complete = std::ranges::includes(voters, wanted_voters);
    std::vector<WantedChange> changes;
    for (const auto& [id, server] : wanted.servers) {
        const bool differs = !members.servers.contains(id) || members.servers.at(id) != server;
        if (differs && (complete || !voters.contains(id))) changes.push_back({id, server});
    }
    for (const auto& [id, server] : members.servers | std::views::reverse)
        if (!wanted.servers.contains(id) && (complete || server.observer)) changes.push_back({id});
    return changes;
}

WantedStep next_wanted_step(const wire::EnsembleLines& members, WantedRecord record, const WantedFiles& files,
                            const wire::EnsembleLines& own) {
    record.accept(files);
    WantedStep step{std::move(record)};
    step.superseded = step.record.why_superseded(own);
    for (auto& change : changes_towards(members, own)) {
        const auto why = objection_to_change(files, change.server, change.line);
        if (why.empty() && step.record.is_pending(change.server, own))
            step.changes.push_back(std::move(change));
        else if (!why.empty() && step.outvoted.empty())
            step.outvoted = change.refusal(why);
    }
    return step;
}

}  // namespace zabd::core
