#include "core/ensemble/reconfig.hpp"

#include "base/assert.hpp"
#include "core/ensemble/listeners.hpp"
#include "wire/requests.hpp"
#include "zab/configuration.hpp"

#include <algorithm>
#include <expected>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

struct ReconfigRefusal {
    wire::ErrorCode error;
    std::string why{};  // for the log, as a reply has no room for it. Empty: the code says all
};

/// The learners, and this leader as if it were one.
std::vector<zab::LearnerStatus> connected_servers(const CoreContext& core) {
    auto servers = core.zab().learners();
    const auto& own = core.options;
    servers.push_back({.server = own.server, .multi_address = own.multi_address, .listeners = own.listeners});
    return servers;
}

/// Why a member might not read `next`; empty: all can.
std::string why_unreadable(const CoreContext& core, const wire::EnsembleLines& next) {
    const auto& members = core.zab().members().committed().lines;
    const bool first_addresses = next.has_further_addresses() && !members.has_further_addresses();
    const bool first_secure_port = next.has_secure_ports() && !members.has_secure_ports();
    const auto connected = connected_servers(core);
    for (const auto& [server, line] : members.servers) {
        const auto found = std::ranges::find(connected, server, &zab::LearnerStatus::server);
        const bool away = found == connected.end();
        if (!next.servers.contains(server)) continue;
        if (first_addresses && (away || !found->multi_address))
            return "a line has several addresses, but " + zab::server_name(server) +
                   " lacks multiAddress.enabled=true, runs an older version, or is not connected";
        if (first_secure_port && away)
            return "a line has a secure client port, but " + zab::server_name(server) +
                   " is not connected, and might run a version that cannot read it";
    }
    for (const auto& one : connected)  // also those that join or leave get the lines
        if (first_secure_port && one.listeners.null())
            return "a line has a secure client port, but " + zab::server_name(one.server) +
                   " is ZooKeeper or an older version. Set secureClientPort in zoo.cfg instead";
    return "";
}

/// Why a server could not open its ports with its line in `next`; empty: all can. Of a server that is away, or does not
/// tell its listeners, only the line is known.
std::string why_ports_close(const CoreContext& core, const wire::EnsembleLines& next) {
    const auto& members = core.zab().members().committed().lines.servers;
    const auto connected = connected_servers(core);
    for (const auto& [server, line] : next.servers) {
        const auto found = std::ranges::find(connected, server, &zab::LearnerStatus::server);
        auto listeners =
            Listeners::decode(found == connected.end() ? "" : found->listeners.view()).value_or(Listeners{});
        if (members.contains(server)) listeners.follow(members.at(server));  // it has told those of its start
        if (const auto why = listeners.objection_to(line); !why.empty())
            return "at " + zab::server_name(server) + ", " + why;
    }
    return "";
}

std::expected<zab::Configuration, ReconfigRefusal> next_members(const CoreContext& core, std::string_view body,
                                                                bool in_progress) {
    using enum wire::ErrorCode;
    const auto refuse = [](wire::ErrorCode error, std::string why = {}) {
        return std::unexpected(ReconfigRefusal{error, std::move(why)});
    };
    const auto& zab = core.zab();
    const auto request = wire::decoded<wire::ReconfigRequest>(body);
    if (!request) return refuse(kMarshallingError);
    if (!core.options.reconfig_enabled) return refuse(kReconfigDisabled);
    if (core.pipeline.alone()) return refuse(kUnimplemented);
    if (const auto fixed = zab.learner_with_fixed_members())
        return refuse(kReconfigDisabled,
                      zab::server_name(*fixed) + " lacks reconfigEnabled=true, or runs an older version");
    if (in_progress) return refuse(kReconfigInProgress);
    const auto& members = zab.members().committed();
    if (request->config_version != -1 && std::cmp_not_equal(request->config_version, members.version().value))
        return refuse(kBadVersion);
    auto next = zab::changed(members.lines, *request, zab.next_zxid());
    if (!next)
        return refuse(next.error().code == ErrorKind::kMalformed ? kMarshallingError : kBadArguments,
                      next.error().where);
    if (auto why = why_unreadable(core, next->lines); !why.empty()) return refuse(kBadArguments, std::move(why));
    if (auto why = why_ports_close(core, next->lines); !why.empty()) return refuse(kBadArguments, std::move(why));
    if (next->membership.voters().size() < core.options.voters_min)
        return refuse(kBadArguments, "a single participant needs standaloneEnabled=false");
    if (const auto why = zab.why_unable(next->membership); !why.empty())
        return refuse(kNewConfigNoQuorum, "the new members would have no quorum: " + why);
    return std::move(*next);
}

}  // namespace

void Reconfigs::propose(const Asker& asker, std::string_view body, Outputs& out) {
    ZABD_ASSERT(core_.zab().accepts());
    auto next = next_members(core_, body, in_progress_);
    if (next) {
        core_.pipeline.submit(asker, Proposer::Reconfig{next->text}, out);
        in_progress_ = core_.zab().members().proposed().has_value();
        return;
    }
    if (auto& why = next.error().why; !why.empty())
        out.items.emplace_back(
            Event{Event::Kind::kReconfigRefused, asker.session, core_.zxid_applied(), std::move(why)});
    core_.pipeline.submit(asker, Proposer::Refusal{next.error().error}, out);
}

}  // namespace zabd::core
