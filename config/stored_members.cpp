#include "config/stored_members.hpp"

#include "config/checks/ensemble_checks.hpp"
#include "zab/configuration_tracker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace zabd::config {
namespace {

zab::ConfiguredMembers configured_members(const Config& config, const EnsembleLines& recorded) {
    if (const auto& given = config.ensemble) {
        if (!config.core.zab.reconfig_enabled) return {given->self, given->membership};
        return {given->self, given->membership, wire::parse_server_lines(given->config_text).value()};
    }
    // A standalone server needs no myid. Without one it cannot be told from any other of several members.
    constexpr ServerId kStranger{kNoSessionByte};
    const auto self =
        read_myid(config.data_dir).value_or(recorded.servers.size() == 1 ? recorded.servers.begin()->first : kStranger);
    return {self, zab::Membership({self})};
}

std::string conflict_text(zab::MembersConflict conflict, const EnsembleLines& recorded) {
    if (conflict == zab::MembersConflict::kVersionReused)
        return "the dynamic file has other members under the same version. Undo the edit and use reconfig";
    if (conflict == zab::MembersConflict::kReconfigIgnored)
        return "the members have changed, and this configuration would go by others. Set reconfigEnabled=true and "
               "standaloneEnabled=false, and check myid";
    return "these data belong to an ensemble with the voters " + zab::voters_text(zab::Membership(recorded.voters())) +
           ", and this configuration leaves out a quorum of them, so the history could fork. Put the server lines "
           "back: this file has them. Remove voters one at a time, or use zabd recover if they are lost";
}

}  // namespace

bool votes_alone(const Config& config, std::string_view stored) {
    if (!config.ensemble) return true;
    const auto members = zab::ConfigurationTracker::committed_in(stored);
    const bool newer = members && members->version() > wire::version_in(config.ensemble->config_text);
    return (newer ? members->membership : config.ensemble->membership).voters() == std::set{config.ensemble->self};
}

Config with_stored_members(Config config, std::string_view stored) {
    if (!config.ensemble || !config.core.zab.reconfig_enabled) return config;
    const auto members = zab::Configuration::of(zab::recorded_members(stored));
    if (members && members->version() > wire::version_in(config.ensemble->config_text)) config.set_members(*members);
    return config;
}

Result<void> check_plain_port_stays_closed(const Config& files, const Config& current) {
    if (files.has_plain_port || !current.has_plain_port) return {};
    auto closed = current.ensemble->own();
    closed.client.reset();
    closed.secure_client =
        Endpoint{current.secure_address.empty() ? "0.0.0.0" : current.secure_address, current.secure_port.value_or(0)};
    return failure(
        ErrorKind::kBadConfig,
        fmt::format("{}: has no plaintext client port, but the stored members would open port {}. Put it back "
                    "into this server's line, and start the server. To close it, first run zabctl reconfig --add '{}'",
                    files.file.string(), current.client_port, wire::server_line(current.ensemble->self, closed)));
}

std::string members_at_start(const Config& config, const HardState& found, const znode::Tree& tree) {
    const bool versioned = wire::version_in(found.members) != Zxid{};
    if (versioned || !found.provisional || !config.ensemble || !config.core.zab.reconfig_enabled) return found.members;
    const auto given = wire::version_in(config.ensemble->config_text);  // 0: the data begin another ensemble
    const auto* node = tree.find(znode::kConfigPath);
    const auto change = zab::Configuration::parse(node ? node->data.view() : "");
    if (!change || given == Zxid{} || change->version() <= given) return found.members;
    // Without a server in common, the data were copied from another ensemble.
    const auto& servers = config.ensemble->servers;
    const bool ours = std::ranges::find_first_of(servers, change->lines.servers) != servers.end();
    return found.members + (ours ? zab::ConfigurationTracker::stored_change(*change) : "");
}

Result<void> check_stored_members(const Config& config, std::string_view stored) {
    for (auto recorded : zab::recorded_lists(stored)) {
        if (config.ensemble) recorded = config.ensemble->localized(std::move(recorded));
        const auto conflict = zab::members_conflict(recorded, configured_members(config, recorded));
        if (conflict == zab::MembersConflict::kNone) continue;
        return failure(
            ErrorKind::kBadConfig,
            fmt::format("{}: {}. To overrule the stored members, stop all servers and delete this file on each",
                        config.layout().members().string(), conflict_text(conflict, recorded)));
    }
    return {};
}

}  // namespace zabd::config
