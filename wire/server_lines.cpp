#include "wire/server_lines.hpp"

#include "base/config_number.hpp"
#include "base/host_port.hpp"
#include "base/number.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace zabd::wire {
namespace {

constexpr const char* kForm =
    "is not of the form host:quorumPort:electionPort[:role][;[[host:]clientPort][;[host:]secureClientPort]]";
constexpr const char* kAnyAddress = "0.0.0.0";
constexpr const char* kNoAddress = "127.0.0.1";  // Java's meaning of an empty host name
constexpr std::size_t kHostBytesMax = 255;
constexpr std::int64_t kWeightMax = std::numeric_limits<std::int32_t>::max();

std::unexpected<Error> bad_line(std::string why) { return failure(ErrorKind::kBadConfig, std::move(why)); }

std::string id_text(ServerId id) { return std::to_string(static_cast<std::uint32_t>(id)); }

std::optional<std::uint16_t> port_in(std::string_view text) {
    const auto port = config_number(text);
    if (!port || *port < 0 || *port > std::numeric_limits<std::uint16_t>::max()) return std::nullopt;
    return static_cast<std::uint16_t>(*port);
}

/// Hosts are written into configuration files and log lines, where other characters would have a meaning.
bool may_be_host(std::string_view host) {
    const auto plain = [](char c) { return c > ' ' && c < '\x7f' && !std::string_view("\\,;=[]").contains(c); };
    return host.size() <= kHostBytesMax && std::ranges::all_of(host, plain);
}

/// Adds the address and, if it has one, its role.
Result<void> parse_address(std::string_view text, std::set<ServerAddress>& addresses, std::set<std::string>& roles) {
    const auto parts = split_host_port(text);
    if (!parts || parts->size() < 3 || parts->size() > 4 || parts->front().empty()) {
        return bad_line(kForm);
    }
    const auto quorum_port = port_in((*parts)[1]);
    const auto election_port = port_in((*parts)[2]);
    if (!quorum_port || !election_port) return bad_line(kForm);
    if (parts->size() == 4) {
        const auto role = lowered((*parts)[3]);
        if (role != "observer" && role != "participant")
            return bad_line("has an unknown role: write participant or observer");
        roles.insert(role);
    }
    if (*quorum_port == 0 || *election_port == 0) {
        return bad_line("has a port 0. Choose a fixed port, because the other servers connect to it");
    }
    if (*quorum_port == *election_port) {
        return bad_line("has the same quorum port and election port. Choose two different ports");
    }
    addresses.insert({parts->front(), *quorum_port, *election_port});
    return {};
}

Result<EnsembleServer> parse_peer_part(std::string_view text) {
    std::set<ServerAddress> addresses;
    std::set<std::string> roles;
    do {
        ZABD_TRY(parse_address(take_until("|", text), addresses, roles));
    } while (!text.empty());
    if (roles.size() > 1) return bad_line("has addresses with different roles. Write the role once, at the end");
    if (addresses.size() > kAddressesMax)
        return bad_line("has more than " + std::to_string(kAddressesMax) + " addresses. Remove some");
    if (addresses.size() > 1 && !std::ranges::all_of(addresses, may_be_host, &ServerAddress::host))
        return bad_line("has an invalid host name");
    const auto& first = *addresses.begin();
    return EnsembleServer{.host = first.host,
                          .quorum_port = first.quorum_port,
                          .election_port = first.election_port,
                          .observer = roles.contains("observer"),
                          .client = {},
                          .further = {std::next(addresses.begin()), addresses.end()}};
}

std::vector<Endpoint> endpoints_with(std::uint16_t ServerAddress::* port, const EnsembleServer& server) {
    std::vector<Endpoint> endpoints;
    std::ranges::transform(server.addresses(), std::back_inserter(endpoints),
                           [&](const ServerAddress& address) { return Endpoint{address.host, address.*port}; });
    return endpoints;
}

Result<Endpoint> parse_client_part(std::string_view text) {
    const auto parts = split_host_port(text);
    const auto port = parts && !parts->empty() ? port_in(parts->back()) : std::nullopt;
    if (!port || parts->size() > 2) return bad_line(kForm);
    if (parts->size() == 1) return Endpoint{.host = kAnyAddress, .port = *port};
    return Endpoint{.host = parts->front().empty() ? kNoAddress : parts->front(), .port = *port};
}

std::optional<Endpoint> dialable(const std::optional<Endpoint>& endpoint, const std::string& server_host) {
    if (!endpoint) return std::nullopt;
    return Endpoint{.host = is_wildcard(endpoint->host) ? server_host : endpoint->host, .port = endpoint->port};
}

std::set<ServerId> servers_of_kind(const EnsembleLines& lines, bool observer) {
    std::set<ServerId> servers;
    for (const auto& [id, server] : lines.servers) {
        if (server.observer == observer) servers.insert(id);
    }
    return servers;
}

/// The parts before and after the first "=".
std::pair<std::string_view, std::string_view> key_and_value(std::string_view line) {
    const auto equals = line.find('=');
    return {trimmed(line.substr(0, equals)),
            equals == line.npos ? std::string_view() : trimmed(line.substr(equals + 1))};
}

Result<void> add_group(std::string_view number, std::string_view value, EnsembleLines& lines) {
    const auto group = config_number(number);
    if (!group) return bad_line("has an invalid group number. Write a line such as group.1=1:2:3");
    const auto items = split_host_port(value);
    if (!items || items->empty())
        return bad_line("contains no servers. List their numbers, such as 1:2:3, or remove the line");
    for (const auto& item : *items) {
        const auto id = parse_server_number(item);
        if (!id) return bad_line("is not a list of server numbers with colons, such as 1:2:3");
        lines.groups[*group].insert(*id);
    }
    return {};
}

}  // namespace

bool is_wildcard(std::string_view host) { return host.find_first_not_of("0.:") == host.npos; }

std::vector<ServerAddress> EnsembleServer::addresses() const {
    auto all = further;
    all.insert(all.begin(), {host, quorum_port, election_port});
    return all;
}

void EnsembleServer::take_addresses_of(const EnsembleServer& other) {
    host = other.host;
    quorum_port = other.quorum_port;
    election_port = other.election_port;
    further = other.further;
}

std::vector<Endpoint> EnsembleServer::quorum_endpoints() const {
    return endpoints_with(&ServerAddress::quorum_port, *this);
}

std::vector<Endpoint> EnsembleServer::election_endpoints() const {
    return endpoints_with(&ServerAddress::election_port, *this);
}

std::optional<Endpoint> EnsembleServer::for_clients() const { return dialable(client, host); }
std::optional<Endpoint> EnsembleServer::for_secure_clients() const { return dialable(secure_client, host); }

Result<EnsembleServer> parse_server(std::string_view text) {
    auto server = ZABD_TRY(parse_peer_part(take_until(";", text)));
    for (auto* endpoint : {&server.client, &server.secure_client}) {
        const auto part = take_until(";", text);
        if (part.empty()) continue;  // also accepts a ; at the end, which templates may leave
        *endpoint = ZABD_TRY(parse_client_part(part));
    }
    if (!text.empty()) return bad_line(kForm);
    return server;
}

std::set<ServerId> EnsembleLines::voters() const { return servers_of_kind(*this, false); }
std::set<ServerId> EnsembleLines::observers() const { return servers_of_kind(*this, true); }

bool EnsembleLines::has_further_addresses() const {
    return std::ranges::any_of(servers, [](const auto& line) { return !line.second.further.empty(); });
}

bool EnsembleLines::has_secure_ports() const {
    return std::ranges::any_of(servers, [](const auto& line) { return line.second.secure_client.has_value(); });
}

std::optional<ServerId> parse_server_number(std::string_view text) {
    return server_id(config_number(text).value_or(-1));
}

Result<void> EnsembleLines::add(std::string_view key, std::string_view value) {
    if (key == "version") {
        const auto parsed = parse_version(value);
        if (!parsed) return bad_line("is not a hexadecimal number");
        version = *parsed;
        return {};
    }
    const auto number = key.substr(key.find('.') + 1);
    if (key.starts_with("group.")) return add_group(number, value, *this);
    if (!key.starts_with("server.") && !key.starts_with("weight."))
        return bad_line("is none of server.N, group.N and weight.N");
    const auto id = parse_server_number(number);
    if (!id) return bad_line("has an invalid server number. Use a number from 0 to 2147483647");
    if (key.starts_with("weight.")) {
        const auto weight = config_number(value).value_or(-1);
        if (weight < 0 || weight > kWeightMax) return bad_line("is not a number from 0 to 2147483647");
        weights[*id] = weight;
        return {};
    }
    auto server = ZABD_TRY(parse_server(value));
    servers.insert_or_assign(*id, std::move(server));
    return {};
}

std::vector<std::string_view> list_items(std::string_view text) {
    std::vector<std::string_view> items;
    while (!text.empty())
        if (const auto item = trimmed(take_until(",\r\n", text)); !item.empty()) items.push_back(item);
    return items;
}

Result<EnsembleLines> parse_server_lines(std::string_view text) {
    EnsembleLines lines;
    for (const auto line : list_items(text)) {
        const auto [key, value] = key_and_value(line);
        if (auto added = lines.add(key, value); !added) return bad_line(printable(line) + " " + added.error().where);
    }
    for (const auto& [id, server] : lines.servers)
        if (!may_be_host(server.host) || (server.client && !may_be_host(server.client->host)) ||
            (server.secure_client && !may_be_host(server.secure_client->host)))
            return bad_line(printable(server_line(id, server)) + " has an invalid host name");
    return lines;
}

EnsembleLines readable_server_lines(std::string_view text) {
    constexpr std::string_view kServer = "server.";
    EnsembleLines lines;
    for (const auto line : list_items(text)) {
        const auto [key, value] = key_and_value(line);
        if (lines.add(key, value) || !key.starts_with(kServer)) continue;
        const auto number = parse_number<std::uint32_t>(key.substr(kServer.size()));
        if (auto server = parse_server(value); number && server) lines.servers[ServerId{*number}] = std::move(*server);
    }
    return lines;
}

std::string server_key(ServerId id) { return "server." + id_text(id); }

std::string addresses_text(const EnsembleServer& server) {
    std::string text;
    for (const auto& [host, quorum_port, election_port] : server.addresses())
        text += host_port_text(host, quorum_port) + ":" + std::to_string(election_port) + "|";
    text.pop_back();
    return text;
}

std::string server_line(ServerId id, const EnsembleServer& server) {
    const auto text = server_key(id) + "=" + addresses_text(server) + (server.observer ? ":observer" : ":participant");
    const auto part = [](const std::optional<Endpoint>& at) {
        return at ? std::string(";").append(host_port_text(at->host, at->port)) : ";";
    };
    if (server.secure_client) return text + part(server.client) + part(server.secure_client);
    return server.client ? text + part(server.client) : text;
}

std::string lines_text_of(const EnsembleLines& lines) {
    std::string text;
    for (const auto& [id, server] : lines.servers) text += server_line(id, server) + "\n";
    for (const auto& [group, servers] : lines.groups) {
        text += "group." + std::to_string(group) + "=";
        for (const auto server : servers) text += id_text(server) + ":";
        text.back() = '\n';
    }
    for (const auto& [id, weight] : lines.weights)
        text += "weight." + id_text(id) + "=" + std::to_string(weight) + "\n";
    return text;
}

std::string config_text_of(const EnsembleLines& lines) {
    return lines_text_of(lines) + "version=" + version_text(lines.version);
}

std::string version_text(Zxid version) { return hex(version).substr(2); }

std::optional<Zxid> parse_version(std::string_view text) {
    const auto version = parse_number<std::int64_t>(text, 16).value_or(-1);
    if (version < 0) return std::nullopt;
    return Zxid{static_cast<std::uint64_t>(version)};
}

Zxid version_in(std::string_view config_text) {
    constexpr std::string_view kKey = "version=";
    const auto at = config_text.rfind(kKey);
    return at == config_text.npos ? Zxid{} : parse_version(config_text.substr(at + kKey.size())).value_or(Zxid{});
}

}  // namespace zabd::wire
