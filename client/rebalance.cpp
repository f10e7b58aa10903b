#include "client/rebalance.hpp"

#include "wire/server_lines.hpp"

#include <algorithm>

namespace zabd::client {

std::vector<Host> hosts_in(std::string_view config_text, const std::vector<Host>& given, bool tls) {
    const auto lines = wire::parse_server_lines(config_text);
    if (!lines || lines->version == Zxid{}) return {};
    const auto own_port = given.front().port;
    std::vector<Host> hosts;
    for (const auto& [id, server] : lines->servers) {
        const auto [name, port] = server.for_clients().value_or(wire::Endpoint{server.host, own_port});
        hosts.push_back({name, port});
    }
    const auto is_given = [&](const Host& host) { return std::ranges::count(given, host.port, &Host::port) != 0; };
    if (tls && std::ranges::none_of(hosts, is_given))  // else the client ports take TLS, too
        for (auto& host : hosts) host.port = own_port;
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
