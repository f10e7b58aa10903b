#include "config/checks/ensemble_checks.hpp"

#include "base/host_port.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "config/dynamic_files.hpp"
#include "config/key_values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace zabd::config {

Result<ServerId> read_myid(const std::filesystem::path& data_dir) {
    const auto file = data_dir / "myid";
    const auto line = read_first_line(file);
    if (!line || line->empty()) {
        return failure(
            ErrorKind::kBadConfig,
            fmt::format("{}: {}. The file must contain the number of this server, the N of its line server.N",
                        file.string(), line ? "its first line is empty" : line.error().where));
    }
    const auto text = trimmed(*line);
    const auto number = wire::parse_server_number(text);
    if (number) return *number;
    return failure(ErrorKind::kBadConfig,
                   fmt::format("{}: '{}' is not a number from 0 to {}", file.string(), printable(text), kIntMax));
}

void warn_of_repeated_servers(const std::vector<Property>& lines, const std::string& name,
                              std::vector<std::string>& warnings) {
    std::map<std::string, std::size_t> seen;
    for (const auto& [key, value, line] : lines) {
        if (!key.starts_with("server.")) continue;
        if (const auto earlier = std::exchange(seen[key], line); earlier != 0)
            warnings.push_back(
                fmt::format("{}:{}: {} is repeated, so line {} has no effect. Give each member its own number", name,
                            line, printable(key), earlier));
    }
}

namespace {

void warn_of_shared_addresses(const std::string& name, ConfigDraft& draft) {
    std::map<Endpoint, ServerId> owners;
    for (const auto& [id, server] : draft.ensemble.servers) {
        auto endpoints = server.quorum_endpoints();
        std::ranges::copy(server.election_endpoints(), std::back_inserter(endpoints));
        if (server.client && wire::is_wildcard(server.client->host))
            endpoints.push_back({server.host, server.client->port});
        for (const auto& [host, port] : endpoints) {
            const auto owner = owners.try_emplace({canonical_host(host), port}, id).first->second;
            if (owner == id) continue;
            draft.config.warnings.push_back(
                fmt::format("{}: {} and {} share the address {}. Give each member its own host or ports",
                            draft.place(wire::server_key(id), name), wire::server_key(owner), wire::server_key(id),
                            printable(host_port_text(host, port))));
            break;
        }
    }
}

/// A single server is standalone, unless standaloneEnabled=false and it has initLimit, syncLimit and myid.
bool is_ensemble(const ConfigDraft& draft) {
    const auto& servers = draft.ensemble.servers;
    if (servers.size() > 1) return true;
    if (draft.config.standalone_enabled || draft.init_limit == 0 || draft.sync_limit == 0) return false;
    const auto self = read_myid(draft.config.data_dir);
    return self && (servers.contains(*self) || draft.config.core.zab.reconfig_enabled);
}

Result<void> add_dynamic_file(const std::string& name, ConfigDraft& draft) {
    if (draft.dynamic_file.empty()) return {};
    const auto place = draft.place("dynamicConfigFile", name);
    if (draft.ensemble != EnsembleLines{})
        return failure(ErrorKind::kBadConfig, place +
                                                  ": with dynamicConfigFile, the server, group and weight lines "
                                                  "belong in that file. Remove them here");
    auto lines = read_dynamic_file(draft.dynamic_file);
    if (!lines) return failure(ErrorKind::kBadConfig, place + ": " + lines.error().where);
    draft.ensemble = std::move(*lines);
    if (const auto written = parse_properties(config_file_text(draft.dynamic_file).value_or(""), draft.dynamic_file))
        warn_of_repeated_servers(*written, draft.dynamic_file, draft.config.warnings);
    return {};
}

/// With reconfiguration all servers get the first leader's lines, so these must hold on every machine. For a wildcard
/// in its own line, that leader takes its addresses from the others.
std::string why_members_stay_fixed(EnsembleLines lines, const Result<ServerId>& self) {
    if (const auto parsed = wire::parse_server_lines(config_text_of(lines)); !parsed) return parsed.error().where;
    std::erase_if(lines.servers, [&](const auto& line) {
        return self == line.first && wire::is_wildcard(line.second.host) && line.second.further.empty();
    });
    const auto dialable = zab::check_hosts(lines);
    return dialable || lines.version != Zxid{} ? "" : dialable.error().where;
}

Result<void> check_servers(const std::string& name, ConfigDraft& draft) {
    if (draft.ensemble.has_further_addresses() && !draft.config.core.zab.multi_address) {
        return failure(ErrorKind::kBadConfig,
                       name + ": a server line has several addresses. Set multiAddress.enabled=true on all members");
    }
    warn_of_shared_addresses(name, draft);
    const auto voters = draft.ensemble.voters().size();
    if (voters == 1 && !draft.ensemble.observers().empty() && draft.config.standalone_enabled) {
        return failure(ErrorKind::kBadConfig,
                       name + ": an ensemble of one participant and observers needs standaloneEnabled=false");
    }
    if (const auto valid = zab::membership_of({.servers = draft.ensemble.servers, .groups = {}, .weights = {}}); !valid)
        return failure(ErrorKind::kBadConfig, name + ": " + valid.error().where);
    if (const auto why = why_members_stay_fixed(draft.ensemble, read_myid(draft.config.data_dir));
        !why.empty() && std::exchange(draft.config.core.zab.reconfig_enabled, false))
        draft.config.warnings.push_back(draft.place("reconfigEnabled", name) +
                                        ": reconfigEnabled=true has no effect: " + why);
    if (!is_ensemble(draft)) {
        draft.config.warnings.push_back(
            name + ": there is only one server line, so this server is standalone" +
            (draft.config.standalone_enabled ? "" : ". An ensemble of one needs initLimit, syncLimit and its myid"));
        return {};
    }
    for (const auto& [key, limit] : {std::pair{"initLimit", draft.init_limit}, {"syncLimit", draft.sync_limit}}) {
        if (limit != 0) continue;
        return failure(ErrorKind::kBadConfig,
                       fmt::format("{0}: {1} is missing. An ensemble needs it; a usual value is {1}={2}", name, key,
                                   std::string_view(key) == "initLimit" ? 10 : 5));
    }
    if (voters % 2 == 0) {
        draft.config.warnings.push_back(
            fmt::format("{}: {} participants tolerate no more failures than {}. Use an odd number of them", name,
                        voters, voters - 1));
    }
    return {};
}

using ServerLine = std::map<ServerId, EnsembleServer>::value_type;

/// Combines a client port and address of this server's line with the keys for them.
Result<void> set_client_endpoint(const std::string& name, const ServerLine& line, bool secure, ConfigDraft& draft) {
    const auto& [self, own] = line;
    const auto& named = secure ? own.secure_client : own.client;
    if (!named) return {};
    auto& config = draft.config;
    const std::string key = secure ? "secureClientPort" : "clientPort";
    auto& port = secure ? config.secure_port : draft.port;
    if (port && *port != named->port) {
        auto text =
            fmt::format("{}: {}={} differs from the {}client port {} in the line server.{}", draft.place(key, name),
                        key, *port, secure ? "secure " : "", named->port, number_of(self));
        if (!config.is_from_reconfig(draft.ensemble.version))
            return failure(ErrorKind::kBadConfig, text + ". Remove one of them");
        config.warnings.push_back(text + ", and has no effect");
    }
    port = named->port;
    const auto address = listening_address(named->host);
    auto& given = secure ? config.secure_address : config.client_address;
    if (!draft.given.contains(key + "Address")) {
        given = address;
    } else if (!address.empty() && address != given) {
        config.warnings.push_back(fmt::format(
            "{}: {}Address={} is used, not the client address {} in the line server.{}",
            draft.place(key + "Address", name), key, printable(given), printable(address), number_of(self)));
    }
    return {};
}

Result<void> set_client_endpoints(const std::string& name, const ServerLine& line, ConfigDraft& draft) {
    const auto plain = set_client_endpoint(name, line, false, draft);
    return plain ? set_client_endpoint(name, line, true, draft) : plain;
}

Result<void> form_ensemble(const std::string& name, ConfigDraft& draft) {
    const auto self = ZABD_TRY(read_myid(draft.config.data_dir));
    const auto own = draft.ensemble.servers.find(self);
    if (own == draft.ensemble.servers.end()) {
        return failure(
            ErrorKind::kBadConfig,
            fmt::format("{0}: contains {1}, but {2} has no line server.{1}. Correct the number or add the line",
                        (draft.config.data_dir / "myid").string(), number_of(self), name));
    }
    auto membership = zab::membership_of(draft.ensemble);
    if (!membership) return failure(ErrorKind::kBadConfig, name + ": " + membership.error().where);
    if (draft.peer_type_observer && *draft.peer_type_observer != own->second.observer) {
        draft.config.warnings.push_back(
            fmt::format("{}: peerType has no effect: the line server.{} sets another role for this server",
                        draft.place("peerType", name), number_of(self)));
    }
    ZABD_TRY(set_client_endpoints(name, *own, draft));
    if (draft.config.local_sessions && !draft.config.local_sessions_upgrade) {
        draft.config.warnings.push_back(draft.place("localSessionsEnabled", name) +
                                        ": clients cannot create ephemeral nodes, as in ZooKeeper. To let them, set "
                                        "localSessionsUpgradingEnabled=true");
    }
    draft.config.core.zab.init_limit = draft.init_limit;  // a standalone server ignores these two
    draft.config.core.zab.sync_limit = draft.sync_limit;
    draft.config.ensemble = Ensemble{.self = self,
                                     .servers = draft.ensemble.servers,
                                     .membership = std::move(*membership),
                                     .config_text = config_text_of(draft.ensemble),
                                     .listen_on_all_ips = draft.listen_on_all_ips};
    return {};
}

}  // namespace

Result<void> complete_ensemble(const std::string& name, ConfigDraft& draft) {
    ZABD_TRY(add_dynamic_file(name, draft));
    if (!draft.config.wanted_members_file.empty() &&
        (!draft.config.core.zab.reconfig_enabled || draft.ensemble.servers.empty() || !is_ensemble(draft))) {
        return failure(ErrorKind::kBadConfig,
                       draft.place("zabd.wantedMembersFile", name) +
                           ": zabd.wantedMembersFile needs an ensemble with reconfigEnabled=true");
    }
    if (draft.ensemble.servers.empty()) {
        const bool unused = !draft.ensemble.groups.empty() || !draft.ensemble.weights.empty();
        if (unused)
            return failure(
                ErrorKind::kBadConfig,
                name + ": there are group or weight lines, but no server lines. Add the servers or remove them");
        if (!draft.peer_type_observer.value_or(false)) return {};
        return failure(ErrorKind::kBadConfig,
                       draft.place("peerType", name) +
                           ": peerType=observer needs an ensemble. Add the server lines, or remove this line");
    }
    ZABD_TRY(check_servers(name, draft));
    if (is_ensemble(draft)) return form_ensemble(name, draft);
    const auto& line = *draft.ensemble.servers.begin();
    draft.config.standalone_line = Ensemble{.self = line.first,
                                            .servers = {line},
                                            .membership = zab::Membership({line.first}),
                                            .config_text = {},
                                            .listen_on_all_ips = draft.listen_on_all_ips};
    return set_client_endpoints(name, line, draft);
}

}  // namespace zabd::config
