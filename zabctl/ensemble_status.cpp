#include "zabctl/ensemble_status.hpp"

#include "base/number.hpp"
#include "client/four_letter_word.hpp"
#include "ops/health.hpp"
#include "zab/configuration.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>

#include <algorithm>
#include <map>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

/// Fills in what `srvr` did not report: ZooKeeper always answers `srvr`, but a proxy may filter it.
void add_mntr(ops::SrvrAnswer& told, std::string_view text) {
    auto fields = client::fields_of(text, "\t");
    if (told.role.empty()) told.role = fields["zk_server_state"];
    if (const auto count = parse_number<std::uint64_t>(fields["zk_num_alive_connections"]); count && !told.connections)
        told.connections = *count - std::min<std::uint64_t>(*count, 1);  // ours
}

/// Whether `server` is the member. Only if neither its id nor its client port is known does the host decide.
bool is_member(const ServerStatus& server, ServerId id, const wire::EnsembleServer& member) {
    if (server.told.id) return server.told.id == id;
    return member.client ? server.host == ops::client_host(member) : server.host.name == member.host;
}

ops::MemberHealth health_of(const ServerStatus& server) {
    if (!server.alive) return ops::MemberHealth::kUnreachable;
    return server.takes_writes() ? ops::MemberHealth::kServes : ops::MemberHealth::kNotServing;
}

}  // namespace

asio::awaitable<ServerStatus> status_of(client::Host host, client::Millis timeout, std::optional<client::Tls> tls) {
    using namespace asio::experimental::awaitable_operators;
    const auto ask = [&](const char* word) { return client::ask_word(host, word, timeout, tls); };
    const auto [ruok, srvr, mntr] = co_await (ask("ruok") && ops::probe(host, timeout, tls) && ask("mntr"));
    ServerStatus status;
    status.host = std::move(host);
    status.alive = srvr.error.empty();
    if (!status.alive) {
        status.problem = srvr.error;
    } else if (srvr.answer && !srvr.answer->looking()) {
        status.told = *srvr.answer;
    } else {
        status.problem =
            ruok.text == "imok" ? "running, but not serving requests (no quorum?)" : "not serving requests";
    }
    if (mntr.answered()) add_mntr(status.told, mntr.text);
    co_return status;
}

std::vector<client::Host> client_hosts(const wire::EnsembleLines& members, bool tls) {
    std::vector<client::Host> hosts;
    for (const auto& [id, member] : members.servers)
        if (const auto host = ops::client_host(member, tls)) hosts.push_back(*host);
    return hosts;
}

std::string health_text(const wire::EnsembleLines& members, const std::vector<ServerStatus>& servers) {
    const auto membership = zab::quorums_of(members);
    if (!membership) return {};
    std::map<ServerId, ops::MemberHealth> health;
    for (const auto& member : members.servers) {
        const auto found = std::ranges::find_if(
            servers, [&](const auto& server) { return is_member(server, member.first, member.second); });
        if (found != servers.end()) health[member.first] = health_of(*found);
    }
    return ops::ensemble_health(*membership, health).text;
}

}  // namespace zabd::zabctl
