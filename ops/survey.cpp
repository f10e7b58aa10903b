#include "ops/survey.hpp"

#include <algorithm>
#include <map>

namespace zabd::ops {
namespace {

bool accepts_writes(const Survey::Server& server) { return server.answer && server.answer->refusal().empty(); }
bool is_standalone(const SrvrAnswer& answer) { return answer.role == "standalone"; }
/// It answers clients as if it were up to date.
bool has_role(const Survey::Server& server) {
    return server.answer && (server.answer->in_quorum() || is_standalone(*server.answer));
}

const wire::HealthRecord* record_of(const Survey::Server& server) {
    return server.answer && server.answer->health ? &*server.answer->health : nullptr;
}

std::optional<ServerId> leader_of(const Survey::Server& server) {
    if (const auto* record = record_of(server)) return record->leader;
    return server.answer->role == "leader" ? server.id : std::nullopt;
}

/// Evidence of a split brain between two serving servers; empty if there is none. Both may be the same server.
std::string conflict_of(const Survey::Server& one, const Survey::Server& other) {
    const auto &first = *one.answer, &second = *other.answer;
    if (is_standalone(first) != is_standalone(second)) return "are not in one ensemble, because one is standalone";
    if (first.health && second.health && first.health->history != second.health->history &&
        first.health->history != HistoryId::kNone && second.health->history != HistoryId::kNone)
        return "serve different histories, " + history_text(first.health->history) + " and " +
               history_text(second.health->history);
    const bool both_lead = first.role == "leader" && second.role == "leader";
    if (leader_of(one) && leader_of(other) && leader_of(one) != leader_of(other))
        return both_lead ? "both lead" : "have different leaders";
    return both_lead && first.zxid && second.zxid && first.zxid->epoch() != second.zxid->epoch() ? "both lead" : "";
}

}  // namespace

const SrvrAnswer* Survey::answer_of(ServerId member) const {
    const auto found = std::ranges::find_if(asked_, [&](const Server& one) { return one.id == member && one.answer; });
    return found == asked_.end() ? nullptr : &*found->answer;
}

const SrvrAnswer* Survey::leader() const {
    const auto found =
        std::ranges::find_if(asked_, [](const Server& one) { return one.answer && one.answer->role == "leader"; });
    return found == asked_.end() ? nullptr : &*found->answer;
}

MemberHealth Survey::health_of(ServerId member) const {
    if (const auto* answer = answer_of(member))
        return answer->refusal().empty() ? MemberHealth::kServes : MemberHealth::kNotServing;
    if (std::ranges::any_of(asked_, [&](const Server& one) { return one.id == member; }))
        return MemberHealth::kUnreachable;
    if (const auto* leading = leader(); leading && leading->health)
        return leading->health->learner(member) ? MemberHealth::kServes : MemberHealth::kNotServing;
    const auto follows = [&](const Server& one) { return has_role(one) && leader_of(one) == member; };
    return std::ranges::any_of(asked_, follows) ? MemberHealth::kServes : MemberHealth::kUnknown;
}

bool Survey::is_down(ServerId member) const {
    const auto* answer = answer_of(member);
    if (answer && answer->in_quorum())
        return answer->health && answer->health->refusal &&
               answer->health->refusal->kind == wire::RefusalKind::kStalled;
    return health_of(member) == MemberHealth::kNotServing || health_of(member) == MemberHealth::kUnreachable;
}

std::map<ServerId, MemberHealth> Survey::health_of(const zab::Membership& members) const {
    std::map<ServerId, MemberHealth> all;
    for (const auto* part : {&members.voters(), &members.observers()})
        for (const auto member : *part) all[member] = health_of(member);
    return all;
}

std::optional<zab::Membership> Survey::membership() const {
    for (const auto& server : asked_) {
        const auto* record = record_of(server);
        if (record && !record->voters.empty() && has_role(server))
            return zab::Membership(record->voters, record->observers);
    }
    return std::nullopt;
}

std::string Survey::disagreement() const {
    for (auto one = asked_.begin(); one != asked_.end(); ++one) {
        if (!has_role(*one)) continue;
        for (auto other = std::next(one); other != asked_.end(); ++other) {
            if (const auto conflict = has_role(*other) ? conflict_of(*one, *other) : ""; !conflict.empty())
                return "the servers disagree: " + one->name + " and " + other->name + " " + conflict +
                       ". If that lasts, stop the wrong one and correct its server lines";
        }
        if (const auto* record = record_of(*one); record && !record->differing.empty())
            return "the servers disagree: the tree of " + one->name + " differs from that of server " +
                   std::to_string(std::to_underlying(*record->differing.begin())) + ". See their logs";
    }
    for (const auto& server : asked_) {
        if (!server.tree_problem.empty())
            return "the servers disagree: " + server.tree_problem + ". See docs/migration.md#mixed-ensembles";
    }
    return {};
}

/// If the leader rejects writes, they fail on every member, even if its learners do not report that yet.
std::string Survey::common_refusal() const {
    if (const auto* leading = leader()) return leading->refusal();
    const auto found = std::ranges::find_if(asked_, has_role);
    return found == asked_.end() || std::ranges::any_of(asked_, accepts_writes) ? "" : found->answer->refusal();
}

EnsembleHealth Survey::verdict(const std::optional<zab::Membership>& members) const {
    constexpr auto kCritical = EnsembleHealth::Level::kCritical;
    if (auto text = disagreement(); !text.empty()) return {kCritical, std::move(text)};
    if (const auto why = common_refusal(); !why.empty()) return {kCritical, "writes fail: " + why};
    if (!members) return {};
    auto health = ensemble_health(*members, health_of(*members));
    const auto outsider =
        std::ranges::find_if(asked_, [](const Server& one) { return one.answer && !accepts_writes(one); });
    if (health.level != EnsembleHealth::Level::kOk || outsider == asked_.end()) return health;
    return {EnsembleHealth::Level::kWarning, health.text + ", but " + outsider->name + " does not"};
}

bool Survey::is_healthy(const std::optional<zab::Membership>& members) const {
    const auto is_out = [](const auto& member) { return member.second == MemberHealth::kNotServing; };
    return std::ranges::all_of(asked_, accepts_writes) && disagreement().empty() &&
           (!members || std::ranges::none_of(health_of(*members), is_out));
}

std::vector<std::string> Survey::warnings() const {
    std::map<std::pair<wire::WarningKind, std::string>, std::set<std::string>> names_by_warning;
    for (const auto& server : asked_) {
        const auto* record = record_of(server);
        if (record == nullptr) continue;
        for (const auto& [kind, text] : record->warnings) names_by_warning[{kind, text}].insert(server.name);
        for (const auto voter : record->unheard) {
            if (health_of(voter) != MemberHealth::kServes) continue;  // the verdict names it
            const auto text =
                "no election link to server " + std::to_string(std::to_underlying(voter)) +
                ", so the next election may fail. Check the firewall for the election ports, and the logs";
            names_by_warning[{wire::WarningKind::kPort, text}].insert(server.name);
        }
    }
    std::vector<std::string> lines;
    for (const auto& [warning, names] : names_by_warning) {
        std::string servers;
        for (const auto& name : names) servers += (servers.empty() ? "" : ", ") + name;
        lines.push_back(names.size() == asked_.size() ? warning.second : servers + ": " + warning.second);
    }
    return lines;
}

}  // namespace zabd::ops
