#include "client/rebalance.hpp"

#include "wire/server_lines.hpp"

#include <algorithm>

namespace zabd::client {

std::vector<Host> hosts_in(std::string_view config_text, const std::vector<Host>& given, bool tls) {
    const auto lines = wire::parse_server_lines(config_text);
    if (!lines || lines->version == Zxid{}) return {};
    const auto own_port = given.front().port;
    // A TLS client that was given a member's plain port shows that these ports take TLS, too.
    const bool plain_ports_fit = !tls || std::ranges::any_of(lines->servers, [&](const auto& line) {
        const auto& client = line.second.client;
        return client && std::ranges::count(given, client->port, &Host::port) != 0;
    });
    std::vector<Host> hosts;
    for (const auto& [id, server] : lines->servers) {
        const auto plain = server.for_clients(), secure = server.for_secure_clients();
        if (tls && secure) {
            hosts.push_back({secure->host, secure->port});
        } else if (plain) {
            hosts.push_back({plain->host, plain_ports_fit ? plain->port : own_port});
        } else if (!secure) {
            hosts.push_back({server.host, own_port});
        }
    }
    return hosts;
}

std::optional<Host> rebalanced(const Host& current, const std::vector<Host>& before, const std::vector<Host>& after,
                               std::mt19937_64& random) {
    // Each server gets the clients that it lacks of its share. Shares are in units of 1 / (before * after).
    const auto share_before = static_cast<double>(after.size());
    const auto share_after = static_cast<double>(before.size());
    const auto was_there = [&](const Host& host) { return std::ranges::count(before, host) != 0; };
    if (std::ranges::count(after, current) != 0) {
        const auto stays = was_there(current) ? std::min(1.0, share_after / share_before) : 1.0;
        if (std::bernoulli_distribution(stays)(random)) return std::nullopt;
    }
    std::vector<double> lacks;
    lacks.reserve(after.size());
    for (const auto& host : after) lacks.push_back(std::max(0.0, share_after - (was_there(host) ? share_before : 0)));
    if (std::ranges::max(lacks) == 0) std::ranges::fill(lacks, 1);
    return after[std::discrete_distribution<std::size_t>(lacks.begin(), lacks.end())(random)];
}

}  // namespace zabd::client
