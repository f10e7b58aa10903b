#include "programs/setup/roster.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "znode/credential.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

namespace zabd::setup {
namespace {

constexpr ServerId kIdMax{254};  // session ids begin with this byte

std::string normal_host(const std::string& typed) { return canonical_host(parse_host(typed).value_or(typed)); }

Result<void> check_host(const std::string& host) {
    if (is_ip_address(host) ? !wire::is_wildcard(host)
                            : is_strict_host_name(host) && !RE2::FullMatch(host, R"([\d.]*)"))
        return {};
    return failure(ErrorKind::kBadConfig,
                   "'" + printable(host) +
                       "' is not a host name or IP address. Give each host as one word, without a port or a user");
}

std::optional<ServerId> id_after(std::string_view prefix, std::string_view key) {
    return key.starts_with(prefix) ? wire::parse_server_number(key.substr(prefix.size())) : std::nullopt;
}

}  // namespace

Result<Roster> Roster::of_founders(std::string name, const std::vector<std::string>& hosts) {
    Roster roster;
    roster.name_ = std::move(name);
    for (const auto& host : hosts) {
        if (roster.id_of(host)) return failure(ErrorKind::kBadConfig, printable(host) + " is named twice");
        roster.last_founder_ = ZABD_TRY(roster.add(host));
    }
    return roster;
}

Result<Roster> Roster::parse(const PropertiesText& file) {
    Roster roster;
    roster.name_ = file.get("ensemble");
    roster.members_ = file.members();
    const auto founders = wire::parse_server_number(file.get("founders"));
    if (roster.name_.empty() || roster.members_.servers.empty() || !founders)
        return failure(ErrorKind::kBadConfig, "lacks the key ensemble or founders, or the server lines");
    roster.last_founder_ = *founders;
    for (const auto& [id, server] : roster.members_.servers) ZABD_TRY(check_host(server.host));
    for (const auto& [key, value, line] : file.properties()) {
        if (const auto id = id_after("removed.", key)) roster.removed_[*id] = value;
        if (const auto id = id_after("replaces.", key), former = wire::parse_server_number(value); id && former)
            roster.predecessors_[*id] = *former;
        if (std::string_view rest = key; take_until(".", rest) == "retired" && znode::is_fingerprint(rest))
            roster.retired_.emplace(rest, value);
    }
    const auto clients = file.get("clients");
    for (const auto client : wire::list_items(clients)) ZABD_TRY(roster.add_client(std::string(client)));
    return roster;
}

std::string Roster::text() const {
    auto text = fmt::format(
        "# Written by zabd init, and read by zabd join. To use other ports, edit the server lines before the first "
        "join.\n"
        "ensemble={}\n{}\n"
        "# The members up to this id form the ensemble. Later ones are added to it.\n"
        "founders={}\n",
        name_, lines_text_of(members_), std::to_underlying(last_founder_));
    for (const auto& [id, host] : removed_) text += fmt::format("removed.{}={}\n", std::to_underlying(id), host);
    for (const auto& [id, former] : predecessors_)
        text += fmt::format("replaces.{}={}\n", std::to_underlying(id), std::to_underlying(former));
    if (!retired_.empty()) text += "\n# The fingerprints of replaced secrets and keys. zabd join revokes them.\n";
    for (const auto& [fingerprint, holder] : retired_) text += fmt::format("retired.{}={}\n", fingerprint, holder);
    return text + fmt::format("\n# The applications. Each has a certificate and a tenant of its name.\nclients={}\n",
                              fmt::join(clients_, ","));
}

std::optional<ServerId> Roster::predecessor_among(const wire::EnsembleLines& running, ServerId id) const {
    const auto found = predecessors_.find(id);
    if (found == predecessors_.end() || found->second >= id) return std::nullopt;
    return running.servers.contains(found->second) ? found->second : predecessor_among(running, found->second);
}

bool Roster::has_hosts(const std::vector<std::string>& hosts) const {
    std::set<std::string> named, current, founders;
    for (const auto& host : hosts) named.insert(normal_host(host));
    for (const auto& [id, server] : members_.servers) {
        current.insert(server.host);
        if (is_founder(id)) founders.insert(server.host);
    }
    for (const auto& [id, host] : removed_)
        if (is_founder(id)) founders.insert(host);
    return named == current || named == founders;
}

Result<ServerId> Roster::add(const std::string& host) {
    if (const auto known = id_of(host)) return *known;
    auto last = removed_.empty() ? ServerId{} : removed_.rbegin()->first;
    if (!members_.servers.empty()) last = std::max(last, members_.servers.rbegin()->first);
    if (last >= kIdMax) return failure(ErrorKind::kBadConfig, "all 254 ids have been used");
    const ServerId id{std::to_underlying(last) + 1};
    ZABD_TRY(insert(id, host));
    return id;
}

Result<void> Roster::insert(ServerId id, const std::string& host) {
    wire::EnsembleServer server{.host = normal_host(host),
                                .quorum_port = 2888,
                                .election_port = 3888,
                                .client = {},
                                .secure_client = wire::Endpoint{"0.0.0.0", 2281}};
    ZABD_TRY(check_host(server.host));
    if (clients_.contains(server.host)) return failure(ErrorKind::kBadConfig, server.host + " is a client already");
    if (!members_.servers.empty()) {
        const auto& other = members_.servers.rbegin()->second;
        if (is_loopback(server.host) || is_loopback(other.host))
            return failure(ErrorKind::kBadConfig,
                           "each member needs a machine of its own, so no host can be a loopback address");
        server.quorum_port = other.quorum_port;
        server.election_port = other.election_port;
        if (other.secure_client) server.secure_client = wire::Endpoint{"0.0.0.0", other.secure_client->port};
    }
    members_.servers.emplace(id, std::move(server));
    return {};
}

Result<ServerId> Roster::remove(const std::string& host) {
    if (const auto id = id_of(host)) {
        if (members_.servers.size() == 1)
            return failure(ErrorKind::kBadConfig, printable(host) + " is the only member");
        members_.servers.erase(*id);
        removed_[*id] = normal_host(host);
    }
    return last_removed(host);
}

Result<void> Roster::reinstate(const std::string& host) {
    if (id_of(host)) return {};
    const auto id = ZABD_TRY(last_removed(host));
    ZABD_TRY(insert(id, host));
    removed_.erase(id);
    std::erase_if(predecessors_, [&](const auto& link) { return link.second == id; });
    return {};
}

Result<ServerId> Roster::last_removed(const std::string& host) const {
    for (auto one = removed_.rbegin(); one != removed_.rend(); ++one)
        if (one->second == normal_host(host)) return one->first;
    return failure(ErrorKind::kBadConfig, printable(host) + " is not a member");
}

Result<void> Roster::replace(const std::string& leaving, ServerId successor) {
    if (id_of(leaving) >= successor || is_founder(successor))
        return failure(
            ErrorKind::kBadConfig,
            "--add names a member. A new machine under a member's name needs only zabd join with its bundle");
    if (predecessors_.contains(successor) && id_of(leaving))
        return failure(ErrorKind::kBadConfig, "the new member replaces another one already");
    const auto former = ZABD_TRY(remove(leaving));
    for (const auto& [id, server] : members_.servers)
        if (const auto other = predecessors_.find(id);
            id != successor && other != predecessors_.end() && other->second == former)
            return failure(ErrorKind::kBadConfig,
                           fmt::format("{0} replaces {1} already. If that was a mistake, give --replace {0}",
                                       server.host, printable(leaving)));
    predecessors_.emplace(successor, former);
    return {};
}

Result<void> Roster::add_client(const std::string& name) {
    if (!RE2::FullMatch(name, R"([[:alnum:]][\w-]{0,63})") || name == "zookeeper" || id_of(name))
        return failure(ErrorKind::kBadConfig, "'" + printable(name) +
                                                  "' cannot name a client. Use up to 64 letters, digits, - and _, and "
                                                  "neither zookeeper nor a member's host");
    clients_.insert(name);
    return {};
}

std::optional<ServerId> Roster::id_of(const std::string& host) const {
    for (const auto& [id, server] : members_.servers)
        if (server.host == normal_host(host)) return id;
    return std::nullopt;
}

}  // namespace zabd::setup
