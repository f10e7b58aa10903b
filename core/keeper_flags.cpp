#include "core/keeper_flags.hpp"

#include "base/number.hpp"
#include "wire/keeper.hpp"
#include "zab/membership.hpp"

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>

namespace zabd::core {
namespace {

/// Empty if every member has the operations.
std::string why_unsupported(const Pipeline& pipeline) {
    if (pipeline.standalone()) return {};
    const auto& zab = pipeline.zab();
    // A ZooKeeper server sends no report, so the last one under its id may be of a zabd server that it has replaced.
    if (zab.hard_state().mixed()) return "a ZooKeeper server is a member";
    const auto& members = zab.members().joint();
    for (const auto& servers : {members.voters(), members.observers()})
        for (const auto server : servers)
            if (!zab.peer_reports().supports(server, Support::kKeeper))
                return zab::server_name(server) + " has not announced them. Start it, or remove it";
    return {};
}

std::string announcement_at(std::string_view path, std::uint16_t flags) {
    if (path == wire::kFeatureFlagsPath) return {static_cast<char>(flags >> 8), static_cast<char>(flags)};
    const auto leading = std::countl_one(flags);
    return leading < 2 ? std::to_string(leading) : std::string(wire::kApiVersion);
}

bool has_flags_beyond(std::string_view flags, std::string_view supported) {
    for (std::size_t i = 0; i < flags.size(); ++i)
        if ((flags[i] & ~(i < supported.size() ? supported[i] : 0)) != 0) return true;
    return false;
}

}  // namespace

std::optional<std::string> keeper_node(std::string_view path, const CoreContext& core, Outputs& out) {
    if (!wire::is_keeper_node(path) || core.options.keeper_flags == 0) return std::nullopt;
    const auto why = why_unsupported(core.pipeline);
    if (why.empty()) return announcement_at(path, core.options.keeper_flags);
    core.log(Event::Kind::kPeerLacksFeature, "Keeper's operations are hidden from a client, because " + why, out);
    return std::nullopt;
}

std::optional<std::string_view> misleading_keeper_node(const Pipeline& pipeline) {
    const auto& tree = pipeline.machine().state().tree;
    const auto supported = why_unsupported(pipeline).empty() ? wire::kFeatureFlags : std::string_view();
    if (const auto* flags = tree.find(wire::kFeatureFlagsPath))
        return has_flags_beyond(flags->data.view(), supported) ? std::optional(wire::kFeatureFlagsPath) : std::nullopt;
    const auto* version = tree.find(wire::kApiVersionPath);
    const bool misleads = supported.empty() && version && parse_number<int>(version->data.view()).value_or(0) > 0;
    return misleads ? std::optional(wire::kApiVersionPath) : std::nullopt;
}

}  // namespace zabd::core
