#include "core/ensemble/reconfig.hpp"

#include "base/assert.hpp"
#include "core/ensemble/listeners.hpp"
#include "wire/requests.hpp"
#include "zab/configuration.hpp"
#include "zab/tenant_guard.hpp"

#include <algorithm>
#include <expected>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

struct ReconfigRefusal {
    wire::ErrorCode error;
    std::string why{};  // for the log, as a reply has no field for it. Empty: the code says all
};

/// The learners, and this leader as if it were one.
std::vector<zab::LearnerStatus> connected_servers(const CoreView& core) {
    auto servers = core.zab().learners();
    const auto& own = core.options;
    servers.push_back({.server = own.zab.self,
                       .up_to_date = true,
                       .multi_address = own.zab.multi_address,
                       .link = LinkId::kNone,
                       .checks_lines = true,
                       .can_be_asked = true});
    return servers;
}

/// Why a member might not read `next`; empty: all can.
std::string why_unreadable(const CoreView& core, const wire::EnsembleLines& next) {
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
                   " lacks multiAddress.enabled=true, or is not connected";
        if (first_secure_port && away)
            return "a line has a secure client port, but " + zab::server_name(server) +
                   " is not connected, and might be ZooKeeper, which cannot read it";
    }
    for (const auto& one : connected)  // also those that join or leave get the lines
        if (first_secure_port && !one.checks_lines)
            return "a line has a secure client port, but " + zab::server_name(one.server) +
                   " is ZooKeeper. Set secureClientPort in zoo.cfg instead";
    return "";
}

/// As far as the lines show it, which is all that is known of a server that cannot be asked. Empty: none do.
std::string why_ports_collide(const CoreView& core, const wire::EnsembleLines& next) {
    const auto& members = core.zab().members().committed().lines.servers;
    for (const auto& [server, line] : next.servers) {
        Listeners listeners;
        if (members.contains(server)) listeners.follow(members.at(server));
        if (const auto why = listeners.objection_to(line); !why.empty())
            return "at " + zab::server_name(server) + ", " + why;
    }
    return "";
}

/// For the log. printable() would cut off the remedy after a long file name.
std::string objection_text(std::string_view received) {
    constexpr std::size_t kBytesMax = 1000;
    std::string text(received.substr(0, kBytesMax));
    std::ranges::replace_if(text, [](char letter) { return letter < ' ' || letter > '~'; }, '?');
    return text;
}

/// The servers that join or get other addresses, and can be asked.
std::map<LinkId, ServerId> servers_to_check(const CoreView& core, const wire::EnsembleLines& next) {
    const auto& members = core.zab().members().committed().lines.servers;
    const auto stays = [](wire::EnsembleServer before, const wire::EnsembleServer& after) {
        before.observer = after.observer;
        return before == after;
    };
    std::map<LinkId, ServerId> servers;
    for (const auto& one : connected_servers(core)) {
        if (!one.can_be_asked || !next.servers.contains(one.server)) continue;
        if (!members.contains(one.server) || !stays(members.at(one.server), next.servers.at(one.server)))
            servers[one.link] = one.server;
    }
    return servers;
}

std::expected<zab::Configuration, ReconfigRefusal> next_members(const CoreView& core, std::string_view body,
                                                                bool in_progress) {
    using enum wire::ErrorCode;
    const auto refuse = [](wire::ErrorCode error, std::string why = {}) {
        return std::unexpected(ReconfigRefusal{error, std::move(why)});
    };
    const auto& zab = core.zab();
    const auto request = wire::decoded<wire::ReconfigRequest>(body);
    if (!request) return refuse(kMarshallingError);
    if (!core.options.zab.reconfig_enabled) return refuse(kReconfigDisabled);
    if (core.pipeline.standalone()) return refuse(kUnimplemented);
    if (const auto fixed = zab.learner_with_fixed_members())
        return refuse(kReconfigDisabled, zab::server_name(*fixed) + " lacks reconfigEnabled=true");
    if (in_progress) return refuse(kReconfigInProgress);
    const auto& members = zab.members().committed();
    if (request->config_version != -1 && std::cmp_not_equal(request->config_version, members.version().value))
        return refuse(kBadVersion);
    auto next = zab::changed(members.lines, *request, zab.next_zxid());
    if (!next)
        return refuse(next.error().code == ErrorKind::kMalformed ? kMarshallingError : kBadArguments,
                      next.error().where);
    for (const auto& [server, line] : next->lines.servers) {
        const bool gains_vote = next->membership.votes(server) && !members.membership.votes(server);
        if ((gains_vote || !members.lines.servers.contains(server)) && zab.refuses_for_tenants(server))
            return refuse(kBadArguments, zab::server_name(server) + " " + std::string(zab::kRefusedForTenants));
    }
    if (auto why = why_unreadable(core, next->lines); !why.empty()) return refuse(kBadArguments, std::move(why));
    if (auto why = why_ports_collide(core, next->lines); !why.empty()) return refuse(kBadArguments, std::move(why));
    if (next->membership.voters().size() < core.options.voters_min)
        return refuse(kBadArguments, "a single participant needs standaloneEnabled=false");
    return std::move(*next);
}

std::set<ServerId> newcomers(const CoreView& core, const wire::EnsembleLines& next) {
    std::set<ServerId> servers;
    for (const auto& [server, line] : next.servers)
        if (!core.zab().members().committed().lines.servers.contains(server)) servers.insert(server);
    return servers;
}

bool needs_newcomer(const CoreView& core, const zab::Configuration& next) {
    const auto servers = newcomers(core, next.lines);
    const auto synchronises = [&](const zab::LearnerStatus& one) {
        return !one.up_to_date && servers.contains(one.server) && next.membership.votes(one.server);
    };
    return std::ranges::any_of(core.zab().learners(), synchronises) &&
           !core.zab().why_cannot_reconfigure(next.membership).empty();
}

}  // namespace

bool Reconfigs::propose(LinkId origin, const Requester& requester, std::string_view body, Outputs& out) {
    ZABD_ASSERT(!waiting_);
    const auto next = next_members(core_, body, in_progress_);
    std::map<LinkId, ServerId> servers;
    std::optional<zab::Membership> lacks_quorum;
    // A client without permission must not hold up writes, make members try addresses, or let a server in.
    if (next && core_.pipeline.may_reconfig(requester)) {
        core_.pipeline.step_zab(zab::Invite{newcomers(core_, next->lines)}, out);
        if (!core_.zab().accepts()) return false;  // a new server has ended our epoch, and the request is lost with it
        servers = servers_to_check(core_, next->lines);
        if (needs_newcomer(core_, *next)) lacks_quorum = next->membership;
    }
    if (servers.empty() && !lacks_quorum) {
        decide(requester, body, {}, out);
        return true;
    }

    ++check_number_;
    for (const auto& [link, server] : servers) {
        if (link == LinkId::kNone) {
            out.items.emplace_back(CheckLine{link, check_number_, next->text});
        } else {
            peers_.send(link, {wire::PacketType::kCheckLine, Zxid{check_number_}, Bytes::copy_of(next->text)}, out);
        }
    }
    waiting_ = Waiting{.origin = origin,
                       .session = requester.session,
                       .xid = requester.xid,
                       .identities = {requester.identities.begin(), requester.identities.end()},
                       .body = std::string(body),
                       .unanswered = std::move(servers),
                       .lacks_quorum = std::move(lacks_quorum),
                       .deadline = core_.zab().uptime() + kCheckTimeout};
    core_.pipeline.pause_proposals(true);
    return false;
}

void Reconfigs::on(const LineChecked& checked) {
    if (!waiting_ || checked.number != check_number_) return;
    const auto asked = waiting_->unanswered.extract(checked.link);
    if (!asked || checked.objection.empty()) return;
    waiting_->objection = "at " + zab::server_name(asked.mapped()) + ", " + objection_text(checked.objection);
    waiting_->unanswered.clear();
    waiting_->lacks_quorum.reset();
}

bool Reconfigs::wait_is_over() const {
    if (!core_.pipeline.proposer().may_prepare() || !core_.zab().accepts()) return false;
    if (core_.zab().uptime() >= waiting_->deadline) return true;
    const auto& next = waiting_->lacks_quorum;
    return waiting_->unanswered.empty() && (!next || core_.zab().why_cannot_reconfigure(*next).empty());
}

LinkId Reconfigs::propose_checked(Outputs& out) {
    ZABD_ASSERT(is_checked());
    auto request = end_waiting().value();
    if (!request.unanswered.empty())
        request.objection = zab::server_name(request.unanswered.begin()->second) +
                            " has not checked its new line in time. Check its name server, and try again";
    decide({request.session, request.xid, request.identities, core_.now.wall}, request.body, request.objection, out);
    return request.origin;
}

void Reconfigs::forget(LinkId origin) {
    if (waiting_ && waiting_->origin == origin) end_waiting();
}

std::optional<Reconfigs::Waiting> Reconfigs::end_waiting() {
    core_.pipeline.pause_proposals(false);
    return std::exchange(waiting_, std::nullopt);
}

/// Validates the request again, because learners may have left during the checks.
void Reconfigs::decide(const Requester& requester, std::string_view body, const std::string& objection, Outputs& out) {
    ZABD_ASSERT(core_.zab().accepts());
    auto next = next_members(core_, body, in_progress_);
    if (const auto why = next ? core_.zab().why_cannot_reconfigure(next->membership) : ""; !why.empty())
        next = std::unexpected(
            ReconfigRefusal{wire::ErrorCode::kNewConfigNoQuorum, "the new members would have no quorum: " + why});
    if (next && !objection.empty()) next = std::unexpected(ReconfigRefusal{wire::ErrorCode::kBadArguments, objection});
    if (next) {
        core_.pipeline.submit(requester, Proposer::Reconfig{next->text}, out);
        in_progress_ = core_.zab().members().proposed().has_value();
        return;
    }
    if (auto& why = next.error().why; !why.empty())
        out.items.emplace_back(
            Event{Event::Kind::kReconfigRefused, requester.session, core_.zxid_applied(), std::move(why)});
    core_.pipeline.submit(requester, Proposer::Refusal{next.error().error}, out);
}

}  // namespace zabd::core
