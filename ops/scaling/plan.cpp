#include "ops/scaling/plan.hpp"

#include "base/text.hpp"
#include "ops/probe.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <utility>

namespace zabd::ops::scaling {
namespace {

constexpr std::string_view kServerPrefix = "server.";

std::string_view without_prefix(std::string_view text) {
    return text.substr(text.starts_with(kServerPrefix) ? kServerPrefix.size() : 0);
}

wire::EnsembleServer as_observer(wire::EnsembleServer server) {
    server.observer = true;
    return server;
}

Result<zab::Configuration> changed_by_list(wire::EnsembleLines lines, const std::string& joining,
                                           const std::string& leaving) {
    if (const auto id = wire::parse_server_number(leaving)) lines.servers.erase(*id);
    const auto all = lines_text_of(lines) + joining;  // of two lines for a server, the later one counts
    return zab::changed(lines, {.joining = {}, .leaving = {}, .new_members = all}, lines.version);
}

}  // namespace

Result<MemberChange> MemberChange::parse(std::string_view add, std::string_view remove, bool tls) {
    if (add.empty() && remove.empty()) return failure(ErrorKind::kMalformed, "name a server to add or to remove");
    MemberChange change{.add = std::nullopt, .remove = wire::parse_server_number(without_prefix(remove))};
    if (!remove.empty() && !change.remove)
        return failure(ErrorKind::kMalformed, printable(remove) + " is not the number of a server");
    if (add.empty()) return change;
    const auto lines = wire::parse_server_lines(std::string(kServerPrefix).append(without_prefix(add)));
    if (!lines && add.contains('=')) return std::unexpected(lines.error());
    if (!lines || wire::list_items(add).size() != 1)
        return failure(ErrorKind::kMalformed,
                       printable(add) + " is not one server, such as 'server.4=zk4:2888:3888;2181'");
    change.add = {.id = lines->servers.begin()->first, .server = lines->servers.begin()->second};
    if (!tls && !change.add->server.client)
        return failure(ErrorKind::kMalformed,
                       printable(add) + " has no plain client port. Add one, such as ;2181, or connect with TLS");
    return change;
}

Result<std::vector<Step>> plan(const wire::EnsembleLines& members, const MemberChange& change) {
    const auto& [add, remove] = change;
    const auto known = add ? members.servers.find(add->id) : members.servers.end();
    const bool is_there = known != members.servers.end() && as_observer(known->second) == as_observer(add->server);
    if (remove && !members.servers.contains(*remove) && !(is_there && known->second == add->server))
        return failure(ErrorKind::kBadConfig, wire::server_key(*remove) + " is not a member");
    if (known != members.servers.end() && (!is_there || remove == add->id))
        return failure(ErrorKind::kBadConfig,
                       wire::server_line(add->id, known->second) +
                           " is a member already. Choose another number, or remove it before you start the new server");
    std::vector<Step> steps;
    auto lines = members;
    const auto append = [&](std::string text, std::string joining, std::string leaving,
                            bool needs_joiner) -> Result<void> {
        const bool lists_all = !joining.empty() && !client_host(change.add->server, true);
        auto after =
            ZABD_TRY(lists_all ? changed_by_list(lines, joining, leaving)
                               : zab::changed(lines, {.joining = joining, .leaving = leaving, .new_members = {}},
                                              members.version));
        if (std::exchange(lines, after.lines) != after.lines)
            steps.push_back(
                {std::move(text), std::move(joining), std::move(leaving), needs_joiner, std::move(after), lists_all});
        return {};
    };
    if (add && !is_there) {
        const auto line = wire::server_line(add->id, as_observer(add->server));
        ZABD_TRY(append("add " + line, line, "", false));
    }
    std::string text, joining, leaving;
    if (add && lines.servers.at(add->id) != add->server) {
        text = "make " + wire::server_key(add->id) + (add->server.observer ? " an observer" : " a participant");
        joining = wire::server_line(add->id, add->server);
    }
    if (remove) {
        text += (text.empty() ? "remove " : " and remove ") + wire::server_key(*remove);
        leaving = without_prefix(wire::server_key(*remove));
    }
    ZABD_TRY(append(text, joining, leaving, add.has_value()));
    return steps;
}

QuorumCheck check_quorum(std::string_view when, const zab::Configuration& members, const std::set<ServerId>& down,
                         bool tls) {
    const auto& voters = members.membership.voters();
    std::set<ServerId> serving;
    std::string absent;
    std::string unasked;
    for (const auto server : voters) {
        if (down.contains(server)) {
            absent += (absent.empty() ? "; not " : ", ") + wire::server_key(server);
            continue;
        }
        serving.insert(server);
        if (!client_host(members.lines.servers.at(server), tls))
            unasked += (unasked.empty() ? "; not asked, for lack of a client port: " : ", ") + wire::server_key(server);
    }
    const bool holds = members.membership.has_quorum(serving);
    return {holds, (holds ? "a quorum " : "no quorum ") + std::string(when) + ": " + std::to_string(serving.size()) +
                       " of " + std::to_string(voters.size()) +
                       (unasked.empty() ? " participants serve" : " participants may serve") + absent + unasked};
}

}  // namespace zabd::ops::scaling
