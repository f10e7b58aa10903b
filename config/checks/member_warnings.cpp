#include "config/checks/member_warnings.hpp"

#include "base/host_port.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>
#include <vector>

namespace zabd::config {
namespace {

/// A wildcard, or a line without client ports, asks for nothing in that respect.
std::string_view endpoint_difference(const wire::EnsembleServer& member, const wire::EnsembleServer& asked) {
    const bool comparable = !wire::is_wildcard(asked.host) && !wire::is_wildcard(member.host);
    if (comparable && member.addresses() != asked.addresses()) return "has another address";
    if (!asked.client && !asked.secure_client) return {};
    if (member.client && !asked.client) return "still has a plaintext client port";
    return member.client != asked.client || member.secure_client != asked.secure_client ? "has other client ports" : "";
}

std::string member_differences(const wire::EnsembleLines& members, const wire::EnsembleLines& asked) {
    std::vector<std::string> found;
    const auto add = [&](ServerId id, std::string_view text) {
        if (!text.empty()) found.push_back(fmt::format("{} {}", wire::server_key(id), text));
    };
    for (const auto& [id, member] : members.servers) {
        const auto line = asked.servers.find(id);
        if (line == asked.servers.end()) {
            add(id, "is a member too");
            continue;
        }
        if (member.observer != line->second.observer) add(id, member.observer ? "is an observer" : "is a participant");
        add(id, endpoint_difference(member, line->second));
    }
    for (const auto& [id, line] : asked.servers)
        if (!members.servers.contains(id)) add(id, "is not a member");
    if (members.groups != asked.groups || members.weights != asked.weights)
        found.emplace_back("the groups or weights differ");
    return fmt::to_string(fmt::join(found, ", "));
}

}  // namespace

std::string overruled_lines_warning(const wire::EnsembleLines& members, const wire::EnsembleLines& file) {
    const auto differences = member_differences(members, file);
    if (differences.empty()) return {};
    return "the stored members overrule the configured server lines: " + differences +
           ". Make the change with zabctl members or zabctl reconfig, or copy the lines of zabctl config, as zabd join "
           "does";
}

std::string wanted_file_warning(const wire::EnsembleLines& members, const Result<wire::EnsembleLines>& wanted,
                                const std::string& objection) {
    if (!wanted) return "zabd.wantedMembersFile is unreadable or invalid, so it is ignored. Run zabd --check there";
    const auto differences = member_differences(members, *wanted);
    if (wanted->servers.empty() || differences.empty()) return {};
    const bool moves = std::ranges::any_of(wanted->servers, [&](const auto& line) {
        const auto member = members.servers.find(line.first);
        return member != members.servers.end() && !endpoint_difference(member->second, line.second).empty();
    });
    return "zabd.wantedMembersFile is not in force: " + differences +
           (moves                ? ". The file cannot change a member's address or ports: use zabctl reconfig"
            : !objection.empty() ? ". The leader " + objection
                                 : ". If that lasts, see the leader's file, and 'wanted members' in its log");
}

std::string plaintext_members_warning(const wire::EnsembleLines& members, const std::set<ServerId>& announced) {
    std::vector<std::string> open;
    for (const auto& [id, member] : members.servers)
        if (announced.contains(id) || (member.client && !is_loopback(member.client->host)))
            open.push_back(wire::server_key(id));
    if (open.empty()) return {};
    return fmt::format(
        "it requires TLS, but clients can connect in plaintext to {}. Remove that port from the server line and from "
        "clientPort",
        fmt::join(open, ", "));
}

}  // namespace zabd::config
