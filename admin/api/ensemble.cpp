// GET /api/v1/ensemble: the ensemble's health, each server's state and lag, and recent elections, as this server sees
// them. Also the operations on the ensemble: leadership transfer (step-down), reconfiguration and key rotation.
#include "admin/api/member_vitals.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/client_endpoints.hpp"
#include "admin/member_queries.hpp"
#include "admin/metrics/role_changes.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "config/listeners.hpp"
#include "config/server_list.hpp"
#include "ops/member_probes.hpp"
#include "ops/scaling/membership_change.hpp"
#include "ops/survey.hpp"
#include "server/monitor/formatting.hpp"
#include "server/monitor/four_letter_words.hpp"
#include "server/system/version.hpp"
#include "zab/history.hpp"
#include "znode/path.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <nlohmann/json.hpp>
#include <openssl/rand.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

// --- member states ---------------------------------------------------------------------------------------------------
// Each member reports its output of the four-letter word hlth over the peer link. Only
// members that do not answer there, such as ZooKeeper servers, are probed at their client ports.

struct MemberReports {
    ops::ProbeResults states;
    MemberVitals vitals;
    std::map<ServerId, UnfinishedBackupRequest::Answer> unfinished_backups;
};

class MemberStates {
public:
    /// Starts serving the other members' requests. `services` must outlive them.
    explicit MemberStates(Services& services);

    /// Includes this server. Omits members that do not answer on the peer link and whose client port is unknown.
    [[nodiscard]] boost::asio::awaitable<MemberReports> ask_all();

private:
    Services& services_;
    ops::MemberProbes probes_;
};

struct StateRequest {
    static constexpr Topic kTopic = Topic::kState;
    struct Answer {
        std::string text;

        static void fields(auto& self, auto&& visit) { visit(self.text); }
    };

    static void fields(auto&, auto&& visit) { visit(); }
};

boost::asio::awaitable<StateRequest::Answer> answer_state(server::Queries& queries) {
    auto query = [](server::QueryContext& context) {
        auto status = context.core().inspect().status();
        status.connections = status.connected_sessions;
        const auto health = context.health(server::QueryContext::kFileCheckInterval);
        return StateRequest::Answer{server::hlth_text(status, context.stats(), health)};
    };
    co_return co_await ask(queries, std::move(query));
}

MemberStates::MemberStates(Services& services) : services_(services), probes_(services.io, {}) {
    services.members.serve<StateRequest>([&services](StateRequest) { return answer_state(services.queries); });
    services.members.serve<VitalsRequest>([&services](VitalsRequest) { return own_vitals(services); });
    services.members.serve<UnfinishedBackupRequest>(
        [&services](UnfinishedBackupRequest) { return own_unfinished_backup(services); });
}

boost::asio::awaitable<MemberReports> MemberStates::ask_all() {
    using namespace asio::experimental::awaitable_operators;
    auto& members = services_.members;
    auto asking = members.ask(members.select("all"), StateRequest(), ops::MemberProbes::kAnswerTimeout);
    auto asking_vitals = members.ask(members.select("all"), VitalsRequest(), ops::MemberProbes::kAnswerTimeout);
    auto asking_backups =
        members.ask(members.select("all"), UnfinishedBackupRequest(), ops::MemberProbes::kAnswerTimeout);
    auto all = std::move(asking) && std::move(asking_vitals) && std::move(asking_backups);
    auto [gathered, vitals, backups] = co_await std::move(all);
    MemberReports reports{{}, std::move(vitals.answers), std::move(backups.answers)};
    auto& states = reports.states;
    for (const auto& [id, answer] : gathered.answers)
        states[id] = {.checked = ops::MemberProbes::Clock::now(), .answer = ops::parse_srvr(answer.text)};
    if (gathered.missing.empty()) co_return reports;

    auto silent = client_endpoints(*members.in_force(), services_.config.client_port);
    std::erase_if(silent, [&](const auto& member) { return states.contains(member.first); });
    probes_.set_members(std::move(silent));
    states.merge(co_await probes_.probe_results());
    co_return reports;
}

constexpr std::size_t kElectionsShown = 100;

bool leads(const core::Status& status) { return status.serving && status.state == core::ServerState::kLeading; }

json number_of(ServerId server) { return static_cast<int>(server); }
json number_of(std::optional<ServerId> server) { return server ? number_of(*server) : json(nullptr); }
template <class Value>
json or_null(const std::optional<Value>& value) {
    return value ? json(*value) : json(nullptr);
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
                             "latency_avg_ms", "version", "checked_ms_ago", "problem", "refusal"})
        row[name] = nullptr;
    return row;
}

void set_report(json& row, const ops::ProbeResult& report) {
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
    if (answer.health) row["epoch"] = answer.health->epoch;
    if (const auto why = answer.refusal(); !why.empty()) row["refusal"] = why;
    row["connections"] = or_null(answer.connections);
    row["outstanding"] = or_null(answer.outstanding);
    row["latency_avg_ms"] = or_null(answer.latency_avg_ms);
    row["version"] = or_null(answer.version);
}

/// A zabd leader knows the lag from the ACKs. Else it is an estimate from zxids that were read at different times.
void set_lag(json& row, ServerId id, const ops::Survey& survey) {
    const auto *leader = survey.leader(), *member = survey.answer_of(id);
    if (member && (member == leader || member->role == "standalone")) {
        row["lag_txns"] = row["lag_ms"] = 0;
    } else if (const auto* learner = leader && leader->health ? leader->health->learner(id) : nullptr) {
        row["lag_txns"] = learner->lag_txns;
        row["lag_ms"] = learner->lag.count();
    } else if (leader && leader->zxid && member && member->zxid) {
        row["lag_txns"] = zab::records_between(*member->zxid, *leader->zxid);
    }
}

/// What its line says of each server.
json configured_rows(const config::Config& config, const std::optional<config::Ensemble>& ensemble) {
    auto rows = json::array();
    const auto own = main_client_listener(config).value_or(config::Listener{});
    if (!ensemble) {
        wire::EnsembleServer server;
        server.host = own.address;
        rows.push_back(blank_row(ServerId{}, server, {server.host, own.port}));
        rows[0]["quorum_port"] = rows[0]["election_port"] = nullptr;
        return rows;
    }
    const auto known = client_endpoints(*ensemble, config.client_port);
    for (const auto& [id, server] : ensemble->servers) {
        const auto& secure = server.secure_client;
        rows.push_back(blank_row(id, server, client_endpoint(server, secure ? secure->port : own.port)));
        if (id != ensemble->self && !known.contains(id) && !secure) rows.back()["client_port"] = nullptr;
    }
    return rows;
}

json rows_of(const Services& services, const core::Status& status, const MemberReports& reports,
             const ops::Survey& survey) {
    auto rows = configured_rows(services.config, services.members.in_force());
    for (auto& row : rows) {
        const ServerId id{row["id"].get<std::uint32_t>()};
        row["self"] = id == services.members.self();
        if (const auto report = reports.states.find(id); report != reports.states.end()) {
            set_report(row, report->second);
        } else {
            row["problem"] = "unknown client port";
        }
        if (!survey.answer_of(id) && survey.health_of(id) == ops::MemberHealth::kServes) {
            row["reachable"] = true;
            row["role"] = status.leader == id ? "leader" : row["observer"].get<bool>() ? "observer" : "follower";
        }
        set_lag(row, id, survey);
        row["vitals"] = vitals_json(reports.vitals, id);
        const auto backup = reports.unfinished_backups.find(id);
        const bool is_unfinished = backup != reports.unfinished_backups.end() && backup->second.begun_ms != 0;
        row["unfinished_backup_ms"] = is_unfinished ? json(backup->second.begun_ms) : json();
        row["down_since_ms"] = row["reachable"].get<bool>() ? json() : or_null(last_heard_ms(reports.vitals, id));
    }
    return rows;
}

// --- health ----------------------------------------------------------------------------------------------------------

ops::Survey survey_of(const ops::ProbeResults& reports) {
    std::vector<ops::Survey::Server> asked;
    for (const auto& [id, report] : reports) {
        if (!report.other_answers)
            asked.push_back({"server " + std::to_string(std::to_underlying(id)), id, report.answer});
    }
    return ops::Survey(std::move(asked));
}

ops::EnsembleHealth health_of(const std::optional<config::Ensemble>& ensemble, const ops::Survey& survey) {
    auto health = survey.verdict(ensemble ? std::optional(ensemble->membership) : std::nullopt);
    if (health.text.empty()) health.text = ops::kStandaloneText;
    return health;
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

/// When the voter was last heard whose loss left too few. A leader goes on for syncLimit after that.
std::optional<WallTime> quorum_lost_at(const json& rows) {
    std::vector<std::int64_t> down_since;  // 0: unknown
    std::size_t voters = 0;
    for (const auto& row : rows) {
        if (row["observer"].get<bool>()) continue;
        ++voters;
        const auto& since = row["down_since_ms"];
        if (!row["reachable"].get<bool>()) down_since.push_back(since.is_null() ? 0 : since.get<std::int64_t>());
    }
    std::ranges::sort(down_since);
    const auto tolerated = (voters - 1) / 2;
    if (down_since.size() <= tolerated || down_since[tolerated] == 0) return std::nullopt;
    return WallTime{down_since[tolerated]};
}

json health_json(const ops::EnsembleHealth& health, const RoleChanges& changes, const json& rows) {
    using enum ops::EnsembleHealth::Level;
    json body{{"level", "ok"}, {"text", health.text}, {"since_ms", nullptr}};
    if (health.level == kWarning) body["level"] = "warning";
    if (health.level == kCritical) {
        body["level"] = "critical";
        auto since = unserved_since(changes);
        if (const auto lost = quorum_lost_at(rows); lost && (!since || *lost < *since)) since = lost;
        if (since) body["since_ms"] = static_cast<std::int64_t>(*since);
    }
    return body;
}

// --- response --------------------------------------------------------------------------------------------------------

json quorum_of(const std::optional<config::Ensemble>& ensemble, const core::Status& status) {
    if (!ensemble) return {{"voters", 1}, {"needed", 1}, {"in_touch", 1}, {"has", true}};
    const auto voters = ensemble->membership.voters().size();
    return {{"voters", voters},
            {"needed", voters / 2 + 1},
            {"in_touch", leads(status) ? json(status.followers_synced + 1) : json()},
            {"has", status.serving}};
}

json elections_of(const RoleChanges& changes) {
    auto elections = json::array();
    for (const auto& change : changes.newest_first()) {
        if (elections.size() == kElectionsShown) break;
        elections.push_back({{"at_ms", static_cast<std::int64_t>(change.at)},
                             {"role", server::state_name(change.role.state)},
                             {"leader", number_of(change.role.leader)},
                             {"epoch", change.role.epoch},
                             {"detail", change.detail}});
    }
    return elections;
}

asio::awaitable<http::Response> show_ensemble(Services& services, std::shared_ptr<MemberStates> states, Call call) {
    Parameters(call.request).finish();
    const auto& config = services.config;
    co_await services.members.update_members();
    const auto reports = co_await states->ask_all();
    const auto survey = survey_of(reports.states);
    auto query = [](server::QueryContext& context) { return context.core().inspect().status(); };
    const auto status = co_await ask(services.queries, std::move(query));
    json body{{"self", config.ensemble ? number_of(config.ensemble->self) : json(0)},
              {"role", server::state_name(status.state)},
              {"serving", status.serving},
              {"leader", number_of(status.leader)},
              {"epoch", status.epoch},
              {"zxid", hex(status.zxid_applied)},
              {"zxid_proposed", hex(status.zxid_proposed)},
              {"uptime_ms", status.uptime.count()},
              {"version", server::zabd_version_text()}};
    body["servers"] = rows_of(services, status, reports, survey);
    auto health = health_json(health_of(services.members.in_force(), survey), services.role_changes, body["servers"]);
    body["health"] = std::move(health);
    body["warnings"] = survey.warnings();
    if (const auto slow = slow_disk_warning(reports.vitals)) body["warnings"].push_back(*slow);
    body["reconfigurable"] = config.ensemble && config.core.zab.reconfig_enabled;
    body["quorum"] = quorum_of(services.members.in_force(), status);
    body["elections"] = elections_of(services.role_changes);
    co_return json_reply(body);
}

// --- stepping down ---------------------------------------------------------------------------------------------------

struct StepDownRequest {
    static constexpr Topic kTopic = Topic::kStepDown;
    enum class Outcome : std::int32_t { kDone, kNotLeader, kNoFollower };
    struct Answer {
        Outcome outcome = Outcome::kNotLeader;

        static void fields(auto& self, auto&& visit) { visit(self.outcome); }
    };

    static void fields(auto&, auto&& visit) { visit(); }
};

asio::awaitable<StepDownRequest::Answer> step_down_here(server::Queries& queries) {
    auto query = [](server::CommandContext& context) -> StepDownRequest::Answer {
        using enum StepDownRequest::Outcome;
        if (!leads(context.core().inspect().status())) return {kNotLeader};
        if (!context.core().inspect().can_step_down()) return {kNoFollower};
        context.step_down();
        return {kDone};
    };
    co_return co_await ask(queries, std::move(query));
}

asio::awaitable<http::Response> step_down(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto named = parameters.number("leader", 0, std::numeric_limits<std::int32_t>::max());
    parameters.finish();
    const std::vector leader{named ? ServerId{static_cast<std::uint32_t>(*named)} : services.members.self()};
    const auto asked = co_await services.members.ask(leader, StepDownRequest());
    if (asked.answers.empty())
        co_return error_reply(503, "NotServing", "the leader has not answered: " + asked.missing.begin()->second);
    const auto outcome = asked.answers.begin()->second.outcome;
    if (outcome == StepDownRequest::Outcome::kDone) co_return json_reply({{"role", "leader"}}, 202);
    if (outcome == StepDownRequest::Outcome::kNoFollower)
        co_return error_reply(409, "NoFollower",
                              "no follower that can become leader is in sync, so leadership cannot be transferred");
    co_return error_reply(409, "NotLeader",
                          named ? "that server is no longer the leader"
                                : "this server is not the leader. zabctl step-down finds the leader by itself");
}

// --- reconfiguration -------------------------------------------------------------------------------------------------
// POST /api/v1/members: adds, removes or replaces a server, as `zabctl members` does.

constexpr client::Millis kNewServerTimeout{20'000};  // proxies end requests that take much longer

boost::asio::awaitable<http::Response> change_members(Services& services, Call call) {
    try {
        Parameters(call.request).finish();
        Body body(call.request.body);
        const auto remove = body.number("remove", 0, std::numeric_limits<std::int32_t>::max());
        const auto add = body.text("add");
        if (add == "") throw BadRequest{"add is empty: give a server's line, or leave it out to only remove a server"};
        const auto tls = own_client_tls(services.config);
        const auto change =
            ops::scaling::MemberChange::parse(add.value_or(""), remove ? std::to_string(*remove) : "", tls.has_value());
        auto steps = nlohmann::json::array();
        const ops::scaling::Options options{.dry_run = body.flag("dry_run").value_or(false),
                                            .sync_timeout = kNewServerTimeout,
                                            .report = [&](const std::string& line) { steps.push_back(line); },
                                            .tls = tls,
                                            .secure_port = services.config.secure_port.value_or(0),
                                            .plain_ports_are_local = has_local_plain_port(services.config)};
        body.finish();
        if (!change) throw BadRequest{change.error().where};
        const auto writer = co_await services.sessions.shared_only(call);
        auto work = apply_membership_change(*writer, *change, options);
        const auto members = co_await std::move(work);
        const nlohmann::json answer{{"steps", steps}, {"members", members}};
        co_return json_reply(answer);
    } catch (const ops::scaling::PreconditionFailed& obstacle) {
        co_return error_reply(409, "NotNow", obstacle.what());
    } catch (const boost::system::system_error& failed) {
        using enum client::Errc;
        const std::error_code error = failed.code();
        if (error == kReconfigInProgress || error == kReconfigDisabled)
            co_return error_reply(409, "NotNow", error.message());
        if (error == kNoAuth)
            co_return error_reply(403, "NoAuth",
                                  "changing the members needs write permission on /zookeeper/config: sign in as the "
                                  "super user, or as a user whom its ACL names");
        co_return failure_reply(error, znode::kConfigPath);
    }
}

// --- key rotation ----------------------------------------------------------------------------------------------------
// POST /api/v1/renew-session-key: rotates the key for session passwords on all members.

boost::asio::awaitable<http::Response> renew_key(Services& services, Call call) {
    Parameters(call.request).finish();
    core::RotateKey renew;
    if (::RAND_priv_bytes(renew.random.data(), kClusterSecretBytes) != 1)
        co_return error_reply(500, "Failed", "the random number generator failed");
    auto query = [renew](server::CommandContext& context) {
        auto obstacle = context.core().inspect().why_cannot_rotate_key();
        if (obstacle.empty()) context.rotate_key(renew);
        return obstacle;
    };
    const auto obstacle = co_await ask(services.queries, std::move(query));
    if (!obstacle.empty()) co_return error_reply(409, "NotNow", obstacle);
    co_return json_reply({{"renewed", true}}, 202);
}

}  // namespace

void add_ensemble_routes(Router& router, Services& services) {
    const auto states = std::make_shared<MemberStates>(services);
    router.add({"GET", "/api/v1/ensemble", AccessRole::kMonitor,
                [&services, states](Call call) { return show_ensemble(services, states, std::move(call)); }});
    services.members.serve<StepDownRequest>([&services](StepDownRequest) { return step_down_here(services.queries); });
    router.add({"POST", "/api/v1/step-down", AccessRole::kOperator,
                [&services](Call call) { return step_down(services, std::move(call)); }});
    router.add({"POST", "/api/v1/members", AccessRole::kOperator,
                [&services](Call call) { return change_members(services, std::move(call)); }});
    router.add({"POST", "/api/v1/renew-session-key", AccessRole::kOperator,
                [&services](Call call) { return renew_key(services, std::move(call)); }});
}

}  // namespace zabd::admin
