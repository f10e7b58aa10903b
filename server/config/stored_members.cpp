#include "server/config/stored_members.hpp"

#include "zab/members.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace zabd::server {

bool votes_alone(const Config& config, std::string_view stored) {
    if (!config.ensemble) return true;
    const auto members = zab::Members::committed_in(stored);
    const bool newer = members && members->version() > wire::version_in(config.ensemble->config_text);
    return (newer ? members->membership : config.ensemble->membership).voters() == std::set{config.ensemble->self};
}

std::string members_at_start(const Config& config, const HardState& found, const znode::Tree& tree) {
    if (!found.members.empty() || !found.provisional || !config.ensemble || !config.reconfig_enabled)
        return found.members;
    const auto given = wire::version_in(config.ensemble->config_text);  // 0: the data begin another ensemble
    const auto* node = tree.find(znode::kConfigPath);
    const auto change = zab::Configuration::parse(node ? node->data.view() : "");
    if (!change || given == Zxid{} || change->version() <= given) return {};
    // Without a server in common, the data were copied from another ensemble.
    const auto& servers = config.ensemble->servers;
    const bool ours = std::ranges::find_first_of(servers, change->lines.servers) != servers.end();
    return ours ? zab::Members::stored_change(*change) : "";
}

Result<void> check_stored_members(const Config& config, std::string_view stored) {
    const auto members = zab::Members::committed_in(stored);
    if (!members) return {};
    const auto& given = config.ensemble;
    std::string_view problem;
    if (given && config.reconfig_enabled) {
        const auto ours = wire::parse_server_lines(given->config_text).value();
        if (ours.version == members->version() && ours != given->localized(members->lines))
            problem = "the dynamic file has other members under the same version. Undo the edit and use reconfig";
    } else if (given ? !given->membership.has_quorums_of(members->membership)
                     : members->membership.voters().size() > 1) {
        problem =
            "the members have changed, and this configuration would go by others. Set reconfigEnabled=true and "
            "standaloneEnabled=false, and check myid";
    }
    if (problem.empty()) return {};
    return failure(ErrorKind::kBadConfig,
                   fmt::format("{}: {}. To overrule the stored members, stop all servers and delete this file on each",
                               (config.data_dir / "zabd" / "members").string(), problem));
}

}  // namespace zabd::server
