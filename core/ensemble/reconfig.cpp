#include "core/ensemble/reconfig.hpp"

#include "base/assert.hpp"
#include "wire/requests.hpp"
#include "zab/configuration.hpp"

#include <algorithm>
#include <expected>
#include <string>
#include <utility>

namespace zabd::core {
namespace {

struct ReconfigRefusal {
    wire::ErrorCode error;
    std::string why{};  // for the log, as a reply has no room for it. Empty: the code says all
};

/// Why a member might not read `next`; empty: all can.
std::string why_unreadable(const CoreContext& core, const wire::EnsembleLines& next) {
    const auto& members = core.zab().members().committed().lines;
    if (!next.has_further_addresses() || members.has_further_addresses()) return "";
    const auto learners = core.zab().learners();
    for (const auto& [server, line] : members.servers) {
        const auto learner = std::ranges::find(learners, server, &zab::LearnerStatus::server);
        const bool reads = server == core.options.server ? core.options.multi_address
                                                         : learner != learners.end() && learner->multi_address;
        if (!reads && next.servers.contains(server))
            return "a line has several addresses, but " + zab::server_name(server) +
                   " lacks multiAddress.enabled=true, runs an older version, or is not connected";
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
