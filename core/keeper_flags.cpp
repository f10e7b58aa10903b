#include "core/keeper_flags.hpp"

#include "base/number.hpp"
#include "wire/keeper.hpp"

#include <algorithm>
#include <cstddef>

namespace zabd::core {
namespace {

bool all_have_keeper_operations(const Pipeline& pipeline) {
    if (pipeline.standalone()) return true;
    const auto& zab = pipeline.zab();
    const auto& members = zab.members().joint();
    const auto has = [&](ServerId server) { return zab.peer_reports().has_keeper_operations(server); };
    // A ZooKeeper server sends no report, so the last one under its id may be of a zabd server that it has replaced.
    return !zab.hard_state().mixed() && std::ranges::all_of(members.voters(), has) &&
           std::ranges::all_of(members.observers(), has);
}

bool has_flags_beyond(std::string_view flags, std::string_view supported) {
    for (std::size_t i = 0; i < flags.size(); ++i)
        if ((flags[i] & ~(i < supported.size() ? supported[i] : 0)) != 0) return true;
    return false;
}

}  // namespace

std::optional<std::string_view> keeper_node(std::string_view path, const Options& options, const Pipeline& pipeline) {
    if (!wire::is_keeper_node(path) || !options.keeper_flags || !all_have_keeper_operations(pipeline))
        return std::nullopt;
    return path == wire::kFeatureFlagsPath ? wire::kFeatureFlags : wire::kApiVersion;
}

std::optional<std::string_view> misleading_keeper_node(const Pipeline& pipeline) {
    const auto& tree = pipeline.state().tree;
    const auto supported = all_have_keeper_operations(pipeline) ? wire::kFeatureFlags : std::string_view();
    if (const auto* flags = tree.find(wire::kFeatureFlagsPath))
        return has_flags_beyond(flags->data.view(), supported) ? std::optional(wire::kFeatureFlagsPath) : std::nullopt;
    const auto* version = tree.find(wire::kApiVersionPath);
    const bool misleads = supported.empty() && version && parse_number<int>(version->data.view()).value_or(0) > 0;
    return misleads ? std::optional(wire::kApiVersionPath) : std::nullopt;
}

}  // namespace zabd::core
