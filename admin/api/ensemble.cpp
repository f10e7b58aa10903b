// GET /api/v1/ensemble: the health of the ensemble, the state and lag of every server and the last elections, as seen by
// this server. POST /api/v1/step-down: makes the leader hand over.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/client_endpoints.hpp"
#include "admin/figures/proposal_times.hpp"
#include "admin/figures/role_changes.hpp"
#include "admin/reply.hpp"
#include "admin/reports_over_links.hpp"
#include "admin/services.hpp"
#include "client/as_value.hpp"
#include "ops/health.hpp"
#include "ops/member_probes.hpp"
#include "server/config/server_list.hpp"
#include "server/version.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kSampleEvery{100};
constexpr milliseconds kSampledFor{10'000};  // after the last request
constexpr std::size_t kElectionsShown = 100;

bool leads(const core::Status& status) { return status.serving && status.state == core::ServerState::kLeading; }

struct OwnState {
    core::Status status;
    std::vector<core::LearnerView> learners;
};

/// Shared by the routes and their running coroutines.
struct Overview : std::enable_shared_from_this<Overview> {
    explicit Overview(Services& given)
        : services(given), probes(given.io, others_of(given.config)), sample_timer(given.io) {}

    static std::map<ServerId, wire::Endpoint> others_of(const server::Config& config) {
        if (!config.ensemble) return {};
        return client_endpoints(*config.ensemble, config.client_port);
    }

    asio::awaitable<OwnState> read_state() {
        auto query = [](server::QueryContext& context) {
            return OwnState{context.core().status(), context.core().inspect().learners()};
        };
        auto own = co_await ask(services.queries, std::move(query));
        proposals.note(Clock::now(), own.status.zxid_proposed);
        if (!leads(own.status)) acked.clear();
        for (const auto& learner : own.learners)
            if (learner.up_to_date || learner.acked != Zxid{}) acked[learner.server] = learner.acked;
        co_return own;
    }

    /// Samples the leader's proposals while the state is requested, and for kSampledFor after that, to measure the lag
    /// of learners.
    void keep_sampling() {
        sampled_until = Clock::now() + kSampledFor;
        if (std::exchange(sampling, true)) return;
        asio::co_spawn(services.io, sample_proposals(shared_from_this()), asio::detached);
    }
    static asio::awaitable<void> sample_proposals(std::shared_ptr<Overview> self) {
        while (Clock::now() < self->sampled_until) {
            self->sample_timer.expires_after(kSampleEvery);
            const auto [stopped] = co_await self->sample_timer.async_wait(kAsValue);
            if (stopped) break;
            auto query = [](server::QueryContext& context) { return context.core().status().zxid_proposed; };
            const auto proposed = co_await ask(self->services.queries, std::move(query));
            self->proposals.note(Clock::now(), proposed);
        }
        self->sampling = false;
    }

    Services& services;
    ops::MemberProbes probes;
    ProposalTimes proposals;
    // If this server leads: the last zxid that each learner acknowledged, also of disconnected ones.
    std::map<ServerId, Zxid> acked;
    asio::steady_timer sample_timer;
    Clock::time_point sampled_until;
    bool sampling = false;
};

std::string_view role_of(core::ServerState state) {
    switch (state) {
        case core::ServerState::kStandalone: return "standalone";
        case core::ServerState::kLooking: return "looking";
        case core::ServerState::kLeading: return "leader";
        case core::ServerState::kFollowing: return "follower";
        case core::ServerState::kObserving: return "observer";
        case core::ServerState::kReadOnly: return "read-only";
    }
    return "looking";
}

json number_of(ServerId server) { return static_cast<int>(server); }
json number_of(std::optional<ServerId> server) { return server ? number_of(*server) : json(nullptr); }
template <class Value>
json or_null(const std::optional<Value>& value) {
    return value ? json(*value) : json(nullptr);
}

/// Number of missing transactions. If `behind` is from an older epoch, this is a lower bound.
std::uint64_t txns_behind(Zxid ahead, Zxid behind) {
    if (behind >= ahead) return 0;
    return behind.epoch() == ahead.epoch() ? ahead.counter() - behind.counter() : ahead.counter();
}

// --- members ---------------------------------------------------------------------------------------------------------

json blank_row(ServerId id, const wire::EnsembleServer& server, const wire::Endpoint& client) {
    json row{{"id", number_of(id)},
             {"host", server.host},
             {"quorum_port", server.quorum_port},
             {"election_port", server.election_port},
             {"client_port", client.port},
             {"observer", server.observer},
             {"self", false},
             {"reachable", false}};
    for (const auto* name : {"role", "zxid", "epoch", "lag_txns", "lag_ms", "connections", "outstanding",
                             "latency_avg_ms", "version", "checked_ms_ago", "problem"})
        row[name] = nullptr;
    return row;
}

void set_own_state(json& row, const core::Status& status) {
    row["self"] = row["reachable"] = true;
    row["role"] = role_of(status.state);
    row["zxid"] = hex(status.zxid_applied);
    row["epoch"] = status.epoch;
    row["connections"] = status.connected_sessions;
    row["outstanding"] = status.outstanding;
    row["latency_avg_ms"] = 0.0;
    if (status.traffic.requests != 0)
        row["latency_avg_ms"] =
            static_cast<double>(status.traffic.latency_ms_sum) / static_cast<double>(status.traffic.requests);
    row["version"] = server::zookeeper_version_text().substr(0, server::zookeeper_version_text().find(','));
    row["checked_ms_ago"] = 0;
}

void set_report(json& row, const ops::Sighting& report) {
    row["checked_ms_ago"] = std::chrono::duration_cast<milliseconds>(Clock::now() - report.checked).count();
    if (!report.answer) {
        row["problem"] = report.other_answers ? "another server answers there" : "no answer";
        return;
    }
    const auto& answer = *report.answer;
    row["reachable"] = true;
    row["role"] = answer.role;
    if (answer.zxid) {
        row["zxid"] = hex(*answer.zxid);
        row["epoch"] = answer.zxid->epoch();
    }
    row["connections"] = or_null(answer.connections);
    row["outstanding"] = or_null(answer.outstanding);
    row["latency_avg_ms"] = or_null(answer.latency_avg_ms);
    row["version"] = or_null(answer.version);
}

const core::LearnerView* learner_of(const OwnState& own, ServerId id) {
    const auto found = std::ranges::find(own.learners, id, &core::LearnerView::server);
    return found != own.learners.end() && found->up_to_date ? &*found : nullptr;
}

/// The role that a member has for this server, which is its leader or its learner. nullptr: it is neither.
const char* role_for_us(const OwnState& own, ServerId id) {
    if (own.status.serving && own.status.leader == id) return "leader";
    const auto* learner = learner_of(own, id);
    return !learner ? nullptr : learner->observer ? "observer" : "follower";
}

/// For a member that cannot be asked at its client port.
void set_state_for_us(json& row, const OwnState& own, ServerId id) {
    const auto* role = role_for_us(own, id);
    if (!role) return;
    row["reachable"] = true;
    row["role"] = role;
    if (const auto* learner = learner_of(own, id); learner && learner->acked != Zxid{}) {
        row["zxid"] = hex(learner->acked);
        row["epoch"] = learner->acked.epoch();
    }
}

/// A leader knows the exact lag from the learners' ACKs.
void set_lag(json& row, ServerId id, const OwnState& own, const Overview& overview) {
    const auto acked = overview.acked.find(id);
    if (acked == overview.acked.end()) return;
    row["lag_txns"] = txns_behind(own.status.zxid_proposed, acked->second);
    row["lag_ms"] = overview.proposals.lag(Clock::now(), acked->second).count();
}

/// The member itself is at the client port that the configuration gives, if anybody is.
bool can_be_asked(const ops::Sightings& reports, ServerId id) {
    const auto report = reports.find(id);
    return report != reports.end() && !report->second.other_answers;
}

std::optional<Zxid> reported_zxid(const ops::Sightings& reports, ServerId server) {
    const auto report = reports.find(server);
    if (report == reports.end() || !report->second.answer) return std::nullopt;
    return report->second.answer->zxid;
}

/// If this server does not lead, the lag is an estimate, because the servers reported their zxids at different times.
void estimate_lags(json& rows, const server::Config& config, const core::Status& status,
                   const ops::Sightings& reports) {
    if (!status.leader) return;
    const auto ahead = reported_zxid(reports, *status.leader);
    if (!ahead) return;
    for (auto& row : rows) {
        const auto id = ServerId{row["id"].get<std::uint32_t>()};
        const auto zxid = id == config.ensemble->self ? std::optional(status.zxid_applied) : reported_zxid(reports, id);
        if (zxid) row["lag_txns"] = txns_behind(*ahead, *zxid);
    }
}

json rows_of(const Overview& overview, const OwnState& own, const ops::Sightings& reports) {
    const auto& config = overview.services.config;
    auto rows = json::array();
    const bool leading = leads(own.status);
    for (const auto& [id, server] : config.ensemble->servers) {
        auto row = blank_row(id, server, client_endpoint(server, config.client_port));
        if (id == config.ensemble->self) {
            set_own_state(row, own.status);
            if (leading) row["lag_txns"] = row["lag_ms"] = 0;
        } else {
            const auto report = reports.find(id);
            if (report != reports.end()) {
                set_report(row, report->second);
            } else {
                row["client_port"] = nullptr;
                row["problem"] = "unknown client port";
            }
            if (!can_be_asked(reports, id)) set_state_for_us(row, own, id);
            if (leading) set_lag(row, id, own, overview);
        }
        rows.push_back(std::move(row));
    }
    if (!leading) estimate_lags(rows, config, own.status, reports);
    return rows;
}

json standalone_row(const server::Config& config, const core::Status& status) {
    wire::EnsembleServer server;
    server.host = config.client_address;
    auto row = blank_row(ServerId{}, server, {server.host, config.client_port});
    row["quorum_port"] = row["election_port"] = nullptr;
    row["id"] = 0;
    set_own_state(row, status);
    row["lag_txns"] = row["lag_ms"] = 0;
    return json::array({std::move(row)});
}

// --- health ----------------------------------------------------------------------------------------------------------

ops::MemberHealth health_of_member(ServerId id, const OwnState& own, const ops::Sightings& reports) {
    using enum ops::MemberHealth;
    if (can_be_asked(reports, id)) {
        const auto& answer = reports.at(id).answer;
        if (!answer) return kUnreachable;
        return answer->role == "looking" || answer->role == "read-only" ? kNotServing : kServes;
    }
    if (role_for_us(own, id)) return kServes;
    return leads(own.status) ? kNotServing : kUnknown;
}

ops::EnsembleHealth health_of(const server::Config& config, const OwnState& own, const ops::Sightings& reports) {
    if (!config.ensemble) return {.text = std::string(ops::kStandaloneText)};
    std::map<ServerId, ops::MemberHealth> members;
    for (const auto& [id, server] : config.ensemble->servers) members[id] = health_of_member(id, own, reports);
    members[config.ensemble->self] = own.status.serving ? ops::MemberHealth::kServes : ops::MemberHealth::kNotServing;
    return ops::ensemble_health(config.ensemble->membership, members);
}

/// When this server stopped serving writes. nullopt: it has had no role since its start.
std::optional<WallTime> unserved_since(const RoleChanges& changes) {
    std::optional<WallTime> since;
    for (const auto& change : changes.newest_first()) {
        if (change.role.leader) break;
        since = change.at;
    }
    return since;
}

json health_json(const ops::EnsembleHealth& health, const RoleChanges& changes) {
    using enum ops::EnsembleHealth::Level;
    json body{{"level", "ok"}, {"text", health.text}, {"since_ms", nullptr}};
    if (health.level == kWarning) body["level"] = "warning";
    if (health.level == kCritical) {
        body["level"] = "critical";
        if (const auto since = unserved_since(changes)) body["since_ms"] = static_cast<std::int64_t>(*since);
    }
    return body;
}

// --- response --------------------------------------------------------------------------------------------------------

json quorum_of(const server::Config& config, const OwnState& own) {
    if (!config.ensemble) return {{"voters", 1}, {"needed", 1}, {"in_touch", 1}, {"has", true}};
    const auto& membership = config.ensemble->membership;
    const auto voters = membership.voters().size();
    json quorum{{"voters", voters}, {"needed", voters / 2 + 1}, {"in_touch", nullptr}};
    quorum["has"] = own.status.serving;
    if (!leads(own.status)) return quorum;
    std::set<ServerId> in_touch{config.ensemble->self};
    for (const auto& learner : own.learners)
        if (membership.votes(learner.server) && !learner.observer && learner.up_to_date)
            in_touch.insert(learner.server);
    quorum["in_touch"] = in_touch.size();
    quorum["has"] = membership.has_quorum(in_touch);
    return quorum;
}

json elections_of(const RoleChanges& changes) {
    auto elections = json::array();
    for (const auto& change : changes.newest_first()) {
        if (elections.size() == kElectionsShown) break;
        elections.push_back({{"at_ms", static_cast<std::int64_t>(change.at)},
                             {"role", role_of(change.role.state)},
                             {"leader", number_of(change.role.leader)},
                             {"epoch", change.role.epoch},
                             {"detail", change.detail}});
    }
    return elections;
}

asio::awaitable<http::Response> show(std::shared_ptr<Overview> overview) {
    const auto& config = overview->services.config;
    overview->keep_sampling();
    overview->probes.set_members(Overview::others_of(config));
    auto reports = co_await overview->probes.sightings();
    if (config.serves_only_tls()) reports = co_await completed_over_links(overview->services.members, reports);
    const auto own = co_await overview->read_state();
    const auto& status = own.status;
    json body{{"self", config.ensemble ? number_of(config.ensemble->self) : json(0)},
              {"role", role_of(status.state)},
              {"serving", status.serving},
              {"leader", number_of(status.leader)},
              {"epoch", status.epoch},
              {"zxid", hex(status.zxid_applied)},
              {"zxid_proposed", hex(status.zxid_proposed)},
              {"uptime_ms", status.uptime.count()},
              {"version", server::zabd_version_text()}};
    body["health"] = health_json(health_of(config, own, reports), overview->services.role_changes);
    body["reconfigurable"] = config.ensemble && config.reconfig_enabled;
    body["quorum"] = quorum_of(config, own);
    body["servers"] = config.ensemble ? rows_of(*overview, own, reports) : standalone_row(config, status);
    body["elections"] = elections_of(overview->services.role_changes);
    co_return json_reply(body);
}

asio::awaitable<http::Response> show_ensemble(std::shared_ptr<Overview> overview, Call call) {
    Parameters(call.request).finish();
    co_return co_await show(std::move(overview));
}

// --- stepping down ---------------------------------------------------------------------------------------------------

asio::awaitable<http::Response> step_down(Services& services, Call call) {
    Parameters(call.request).finish();
    enum class Answer : std::uint8_t { kDone, kNotLeader, kNoFollower };
    auto query = [](server::QueryContext& context) {
        if (!leads(context.core().status())) return Answer::kNotLeader;
        if (!context.core().can_step_down()) return Answer::kNoFollower;
        context.give(core::StepDown{});
        return Answer::kDone;
    };
    switch (co_await ask(services.queries, std::move(query))) {
        case Answer::kNotLeader: co_return error_reply(409, "NotLeader", "this server is not the leader");
        case Answer::kNoFollower:
            co_return error_reply(409, "NoFollower",
                                  "no follower that can become leader is in sync: nobody could take over");
        case Answer::kDone: break;
    }
    co_return json_reply({{"role", "leader"}}, 202);
}

}  // namespace

void add_ensemble_routes(Router& router, Services& services) {
    serve_own_report(services.members, services.queries);
    const auto overview = std::make_shared<Overview>(services);
    router.add({"GET", "/api/v1/ensemble", AccessRole::kMonitor,
                [overview](Call call) { return show_ensemble(overview, std::move(call)); }});
    router.add({"POST", "/api/v1/step-down", AccessRole::kOperator,
                [&services](Call call) { return step_down(services, std::move(call)); }});
}

}  // namespace zabd::admin
