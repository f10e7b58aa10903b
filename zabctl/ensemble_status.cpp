#include "zabctl/ensemble_status.hpp"

#include "client/four_letter_word.hpp"
#include "ops/health.hpp"
#include "zabctl/answer_text.hpp"

#include <boost/asio/experimental/awaitable_operators.hpp>

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using Fields = std::map<std::string, std::string>;

std::string field(const Fields& fields, const std::string& name) {
    const auto found = fields.find(name);
    return found == fields.end() ? std::string() : found->second;
}

std::string epoch_of(std::string_view zxid) {
    std::uint64_t number = 0;
    if (!zxid.starts_with("0x")) return {};
    std::from_chars(zxid.data() + 2, zxid.data() + zxid.size(), number, 16);
    return std::to_string(Zxid{number}.epoch());
}

void parse_srvr(ServerStatus& status, std::string_view text) {
    const auto fields = client::fields_of(text, ": ");
    status.role = field(fields, "Mode");
    status.zxid = field(fields, "Zxid");
    status.epoch = epoch_of(status.zxid);
    status.latency = field(fields, "Latency min/avg/max");
    status.connections = field(fields, "Connections");
    status.nodes = field(fields, "Node count");
    status.outstanding = field(fields, "Outstanding");
    const auto version = field(fields, "Zookeeper version");
    status.version = version.substr(0, version.find(','));
    status.id = field(fields, "Server id");
}

/// Fills in what `srvr` did not report: ZooKeeper always answers `srvr`, but a proxy may filter it.
void parse_mntr(ServerStatus& status, std::string_view text) {
    const auto fields = client::fields_of(text, "\t");
    if (status.role.empty()) status.role = field(fields, "zk_server_state");
    const auto connections = field(fields, "zk_num_alive_connections");
    if (!connections.empty()) status.connections = connections;
}

/// Whether `server` is the member. Only if neither its id nor its client port is known does the host decide.
bool is_member(const ServerStatus& server, ServerId id, const EnsembleMember& member) {
    if (!server.id.empty()) return server.id == std::to_string(static_cast<std::uint32_t>(id));
    return member.client ? server.host == *member.client : server.host.name == member.host;
}

ops::MemberHealth health_of(const ServerStatus& server) {
    if (!server.alive) return ops::MemberHealth::kUnreachable;
    const bool serves = server.problem.empty() && server.role != "read-only";
    return serves ? ops::MemberHealth::kServes : ops::MemberHealth::kNotServing;
}

}  // namespace

asio::awaitable<ServerStatus> status_of(client::Host host, client::Millis timeout, std::optional<client::Tls> tls) {
    using namespace asio::experimental::awaitable_operators;
    const auto ask = [&](const char* word) { return client::ask_word(host, word, timeout, tls); };
    const auto [ruok, srvr, mntr] = co_await (ask("ruok") && ask("srvr") && ask("mntr"));
    ServerStatus status;
    status.host = std::move(host);
    status.alive = !srvr.error;
    if (srvr.answered()) parse_srvr(status, srvr.text);
    if (mntr.answered()) parse_mntr(status, mntr.text);
    if (srvr.error) {
        status.problem = srvr.message();
    } else if (!srvr.answered()) {
        status.problem =
            ruok.text == "imok" ? "running, but not serving requests (no quorum?)" : "not serving requests";
    }
    co_return status;
}

std::string health_text(const EnsembleConfiguration& configuration, const std::vector<ServerStatus>& servers) {
    if (!configuration.membership) return {};
    std::map<ServerId, ops::MemberHealth> members;
    for (const auto& member : configuration.members) {
        const auto found = std::ranges::find_if(
            servers, [&](const auto& server) { return is_member(server, member.first, member.second); });
        if (found != servers.end()) members[member.first] = health_of(*found);
    }
    return ops::ensemble_health(*configuration.membership, members).text;
}

}  // namespace zabd::zabctl
