#include "server/config/host_names.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "dns/lookup.hpp"
#include "server/config/listeners.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

namespace zabd::server {

std::multiset<std::string> listening_names(const Config& config) {
    std::multiset<std::string> hosts;
    for (const auto& listener : listening_addresses(config).all())
        if (is_host_name(listener.address)) hosts.insert(listener.address);
    return hosts;
}

std::set<std::string> all_host_names(const Config& config) {
    std::set<std::string> hosts;
    hosts.merge(listening_names(config));
    if (!config.ensemble) return hosts;
    for (const auto& [id, server] : config.ensemble->servers) {
        for (const auto& address : server.addresses()) hosts.insert(address.host);
        if (server.client) hosts.insert(server.client->host);
        if (server.secure_client) hosts.insert(server.secure_client->host);
    }
    std::erase_if(hosts, std::not_fn(is_host_name));
    return hosts;
}

std::vector<std::string> loopback_name_warnings(const Config& config) {
    std::vector<std::string> warnings;
    const auto names = listening_names(config);
    for (const auto& name : std::set(names.begin(), names.end())) {
        if (lowered(name).contains("localhost")) continue;
        const auto addresses = dns::last_good_answer(name);
        if (addresses.empty() || !std::ranges::all_of(addresses, &boost::asio::ip::address::is_loopback)) continue;
        const bool for_members = config.ensemble && !config.ensemble->listen_on_all_ips;
        warnings.push_back(fmt::format(
            "the name {} resolves to the loopback address {}, so other machines cannot connect to its ports. "
            "Correct its line in /etc/hosts and restart{}",
            printable(name), addresses.front().to_string(),
            for_members ? ". For the members' ports, quorumListenOnAllIPs=true also works" : ""));
    }
    return warnings;
}

}  // namespace zabd::server
