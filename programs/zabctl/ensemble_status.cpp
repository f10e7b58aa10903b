#include "programs/zabctl/ensemble_status.hpp"

#include "base/host_port.hpp"
#include "ops/node_counts.hpp"
#include "programs/zabctl/concurrently.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

constexpr client::Millis kRecountPause{10};
constexpr client::Millis kRecountTime{1'000};

const std::string& dialled_name(const client::Host& host) { return host.address.empty() ? host.name : host.address; }

bool is_at(const wire::EnsembleServer& member, const client::Host& host) {
    const client::Host dialled{dialled_name(host), host.port};
    return dialled == ops::client_host(member, true) || dialled == ops::client_host(member);
}

/// A name may have an IPv4 and an IPv6 address for each server. Keeps the family in which more of them have answered.
void keep_one_family(std::vector<ServerStatus>& servers) {
    const auto is_v6 = [](const client::Host& host) { return host.address.contains(':'); };
    std::map<std::pair<std::string, bool>, int> answers;  // by name and family
    for (const auto& server : servers) answers[{server.host.name, is_v6(server.host)}] += server.probe.answer ? 1 : 0;
    std::erase_if(servers, [&](const ServerStatus& server) {
        const bool v6 = is_v6(server.host);
        const auto other = answers.find({server.host.name, !v6});
        return other != answers.end() && other->second + (v6 ? 1 : 0) > answers.at({server.host.name, v6});
    });
}

/// Matches by server ID, else by client address. The host name alone is used only if the member has no known client
/// port.
std::optional<ServerId> member_id(const ServerStatus& server, const wire::EnsembleLines& members) {
    if (server.probe.answer && server.probe.answer->id) return server.probe.answer->id;
    std::vector<ServerId> fitting;
    for (const auto& [id, member] : members.servers) {
        if (ops::client_host(member, true) ? is_at(member, server.host)
                                           : is_same_host(dialled_name(server.host), member.host))
            fitting.push_back(id);
    }
    return fitting.size() == 1 ? std::optional(fitting.front()) : std::nullopt;
}

/// Whether the server at a member's address is provably not the server from --server that claims the member's ID.
bool is_another(const ops::Probe& member, const ops::Probe& named) {
    if (!member.answer || !named.answer) return false;
    const auto &one = *member.answer, &other = *named.answer;
    return one.role != other.role || (one.health && other.health && one.health->history != other.health->history);
}

/// A health record names no history while ZooKeeper is a member.
bool reports_only_zabd(const ServerStatus& server) {
    const auto& answer = server.probe.answer;
    return answer && answer->in_quorum() && answer->health && answer->health->history != HistoryId::kNone;
}

asio::awaitable<std::vector<ServerStatus>> probe_hosts(Context& context, std::vector<client::Host> hosts,
                                                       ops::ServerKind kind) {
    const auto tls = context.client_options().tls;
    std::vector<asio::awaitable<ops::Probe>> questions;
    questions.reserve(hosts.size());
    for (const auto& host : hosts) questions.push_back(ops::probe_health(host, status_timeout(context), tls, kind));
    auto probes = co_await all(std::move(questions));
    std::vector<ServerStatus> servers(hosts.size());
    for (std::size_t i = 0; i < hosts.size(); ++i) servers[i] = {std::move(hosts[i]), std::move(probes[i])};
    co_return servers;
}

}  // namespace

client::Millis status_timeout(const Context& context) {
    return std::min(context.settings.timeout, client::Millis(3'000));
}

asio::awaitable<std::vector<ServerStatus>> probe_named(Context& context) {
    auto hosts = co_await resolve_servers(context.settings.server, status_timeout(context));
    auto servers = co_await probe_hosts(context, std::move(hosts), ops::ServerKind::kUnknown);
    keep_one_family(servers);
    co_return servers;
}

asio::awaitable<bool> any_named_reports(Context& context, bool wire::HealthRecord::* flag) {
    const auto servers = co_await probe_named(context);
    for (const auto& server : servers)
        if (const auto& answer = server.probe.answer; answer && answer->health && (*answer->health).*flag)
            co_return true;
    co_return false;
}

wire::EnsembleLines reported_members(const std::vector<ServerStatus>& servers) {
    wire::EnsembleLines newest;
    for (const auto& server : servers) {
        if (!server.serves()) continue;
        auto lines = wire::readable_server_lines(server.probe.answer->configuration);
        if (newest.servers.empty() || lines.version > newest.version) newest = std::move(lines);
    }
    return newest;
}

asio::awaitable<void> probe_others(Context& context, const wire::EnsembleLines& members,
                                   std::vector<ServerStatus>& servers) {
    const bool tls = context.client_options().tls.has_value();
    std::vector<client::Host> hosts;
    for (const auto& member : members.servers) {
        if (tls && !member.second.secure_client) continue;
        const auto host = ops::client_host(member.second, tls);
        const auto is_it = [&](const auto& one) { return is_at(member.second, one.host); };
        if (host && !wire::is_wildcard(host->name) && std::ranges::none_of(servers, is_it)) hosts.push_back(*host);
    }
    const auto kind =
        std::ranges::any_of(servers, reports_only_zabd) ? ops::ServerKind::kZabd : ops::ServerKind::kUnknown;
    auto others = co_await probe_hosts(context, std::move(hosts), kind);
    // A named server may be a member under another name, or a copy of it.
    std::erase_if(others, [&](const ServerStatus& other) {
        const auto id = member_id(other, members);
        return id && std::ranges::any_of(servers, [&](const ServerStatus& named) {
                   return member_id(named, members) == id && !is_another(other.probe, named.probe);
               });
    });
    std::ranges::move(others, std::back_inserter(servers));
}

asio::awaitable<void> compare_node_counts(Context& context, std::vector<ServerStatus>& servers) {
    const auto tls = context.client_options().tls;
    std::vector<std::optional<ops::SrvrAnswer>> answers(servers.size());
    std::ranges::transform(servers, answers.begin(), [](const ServerStatus& one) { return one.probe.answer; });
    ops::NodeCounts counts;
    counts.add(answers);
    const auto deadline = std::chrono::steady_clock::now() + kRecountTime;
    asio::steady_timer timer(context.executor());
    for (int round = 0; counts.undecided(); ++round) {
        timer.expires_after(kRecountPause);
        if (timer.expiry() > deadline && round >= 2 * ops::NodeCounts::kWitnesses) break;  // slow servers get longer
        co_await timer.async_wait(asio::use_awaitable);
        std::vector<asio::awaitable<ops::Probe>> questions;
        for (std::size_t i = 0; i < servers.size(); ++i)
            if (answers[i]) questions.push_back(ops::probe(servers[i].host, status_timeout(context), tls));
        auto probes = co_await all(std::move(questions));
        auto next = probes.begin();
        for (auto& answer : answers)
            if (answer) answer = std::move((next++)->answer);
        counts.add(answers);
    }
    for (const auto& found : counts.differences()) {
        servers[found.smaller].tree_problem =
            fmt::format("{} has fewer nodes than {} at the same zxid (difference: {})",
                        text_of(servers[found.smaller].host), text_of(servers[found.larger].host), found.nodes);
    }
}

std::vector<client::Host> client_hosts(const wire::EnsembleLines& members, bool tls) {
    std::vector<client::Host> hosts;
    for (const auto& [id, member] : members.servers)
        if (const auto host = ops::client_host(member, tls)) hosts.push_back(*host);
    return hosts;
}

ops::Survey survey_of(const wire::EnsembleLines& members, const std::vector<ServerStatus>& servers) {
    std::vector<ops::Survey::Server> asked;
    asked.reserve(servers.size());
    for (const auto& server : servers) {
        auto id = member_id(server, members);
        const auto is_original = [&](const ServerStatus& one) {
            return is_at(members.servers.at(*id), one.host) && is_another(one.probe, server.probe);
        };
        if (id && members.servers.contains(*id) && std::ranges::any_of(servers, is_original)) id.reset();
        asked.push_back({text_of(server.host), id, server.probe.answer, server.tree_problem});
    }
    return ops::Survey(std::move(asked));
}

}  // namespace zabd::zabctl
