// GET /api/v1/limits: the limits of tenants on this server. PUT and DELETE /api/v1/limits/NAME: sets or removes a rule
// for the whole ensemble, as `zabctl limits` does.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/member_queries.hpp"
#include "admin/reply.hpp"
#include "base/limit.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "core/inspect/inspect.hpp"
#include "znode/limit_rules.hpp"
#include "znode/path.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;

json fault_of(const znode::ParsedLimitRules& parsed) { return parsed.fault ? json(*parsed.fault) : json(); }

// --- reading ---

struct LimitsInForce {
    znode::LimitRules rules;
    std::string lines;  // the limits node's data; empty if the caller may not read it
};

struct HitsRequest {
    static constexpr Topic kTopic = Topic::kLimitHits;
    struct Hits {
        std::string limit;
        std::int64_t count = 0;

        static void fields(auto& self, auto&& visit) { visit(self.limit, self.count); }
    };
    struct Answer {
        std::vector<Hits> hits;

        static void fields(auto& self, auto&& visit) { visit(self.hits); }
    };

    static void fields(auto&, auto&& visit) { visit(); }
};

asio::awaitable<HitsRequest::Answer> own_hits(server::Queries& queries) {
    auto query = [](server::QueryContext& context) { return context.stats().limit_hits; };
    const auto counts = co_await ask(queries, std::move(query));
    HitsRequest::Answer answer;
    for (std::size_t limit = 0; limit < kLimitNames.size(); ++limit)
        answer.hits.push_back({std::string(kLimitNames.at(limit)), static_cast<std::int64_t>(counts.at(limit))});
    co_return answer;
}

void put_hits(json& body, const Gathered<HitsRequest::Answer>& gathered) {
    auto& sums = body["hits"] = json::object();
    for (const auto& [server, answer] : gathered.answers)
        for (const auto& [limit, count] : answer.hits) sums[limit] = sums.value(limit, std::int64_t{0}) + count;
    put_missing(body, gathered.missing);
}

json limits_answer(const LimitsInForce& limits, const znode::LimitRules& configured) {
    const auto stored = znode::parse_limit_rules(limits.lines);
    auto rules = json::array();
    for (const auto& [name, rule] : limits.rules) {
        const bool of_file = !stored.rules.contains(name) && configured.contains(name) && configured.at(name) == rule;
        rules.push_back({{"name", name}, {"rule", znode::text_of(rule)}, {"source", of_file ? "zoo.cfg" : "node"}});
    }
    return {{"rules", rules}, {"fault", fault_of(stored)}};
}

asio::awaitable<http::Response> read_limits(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto servers = services.members.select(parameters.text("servers"));
    parameters.finish();
    auto query = [identities = call.caller.identities](server::QueryContext& context) {
        const auto inspector = context.core().inspect();
        const auto stored = inspector.node(znode::kLimitsPath, identities);
        return LimitsInForce{inspector.limit_rules(), std::string(stored.node.data.view())};
    };
    const auto limits = co_await ask(services.queries, std::move(query));
    const auto hits = co_await services.members.ask(servers, HitsRequest());
    auto body = limits_answer(limits, services.config.core.limit_rules);
    put_hits(body, hits);
    co_return json_reply(body);
}

// --- changing ---

Result<znode::LimitChange> limit_change_of(const Call& call) {
    Parameters(call.request).finish();
    if (call.request.method == "DELETE") {
        if (!call.request.body.empty()) throw BadRequest{"a DELETE request cannot have a body"};
        return znode::LimitChange::parse(call.rest, std::nullopt);
    }
    Body body(call.request.body);
    const auto rule = body.text("rule");
    body.finish();
    if (!rule) throw BadRequest{"rule is missing"};
    return znode::LimitChange::parse(call.rest, rule);
}

http::Response limit_refusal_reply(const znode::LimitChangeRefusal& refusal) {
    const bool missing = refusal.reason == znode::LimitChangeRefusal::Reason::kNoSuchRule;
    return missing ? error_reply(404, "NotFound", refusal.message) : error_reply(409, "TooManyRules", refusal.message);
}

http::Response limit_change_reply(const std::error_code& error, const znode::LimitChange& change,
                                  const std::string& lines) {
    if (error == client::Errc::kNoAuth)
        return error_reply(403, "NoAuth",
                           "changing limits needs the permission to write /zookeeper/config: sign in as the super "
                           "user, as a user in that node's ACL, or with the operator's token");
    if (error) return failure_reply(error, znode::kLimitsPath);
    json answer{{"name", change.name}, {"fault", fault_of(znode::parse_limit_rules(lines))}};
    if (change.rule) answer["rule"] = znode::text_of(*change.rule);
    return json_reply(answer);
}

/// nullopt: somebody else has changed the node between reading and writing.
asio::awaitable<std::optional<http::Response>> try_limit_change(client::Client& writer,
                                                                const znode::LimitChange& change) {
    using client::Errc;
    const client::ReadOptions read{.linearizable = true};
    const auto [unread, node] = co_await writer.get(znode::kLimitsPath, read, kAsValue);
    if (unread && unread != Errc::kNoNode) co_return failure_reply(unread, znode::kLimitsPath);
    const auto lines = znode::changed_limit_lines(node.data, change);
    if (!lines) co_return limit_refusal_reply(lines.error());

    boost::system::error_code error;
    if (unread) {
        const auto acl = znode::limits_node_acl();
        const client::CreateOptions options{.acl = &acl};
        error = std::get<0>(co_await writer.create(znode::kLimitsPath, *lines, options, kAsValue));
    } else {
        const client::VersionOptions options{.version = node.stat.version};
        error = std::get<0>(co_await writer.set(znode::kLimitsPath, *lines, options, kAsValue));
    }
    if (error == Errc::kBadVersion || error == Errc::kNodeExists || error == Errc::kNoNode) co_return std::nullopt;
    co_return limit_change_reply(error, change, *lines);
}

asio::awaitable<http::Response> change_limit(Services& services, Call call) {
    const auto change = limit_change_of(call);
    if (!change) throw BadRequest{change.error().where};
    call.caller.let_operators_token_act_as_super();  // also exempts it from the rate limit that it may remove
    const auto writer = co_await services.sessions.shared_only(call);
    for (int attempt = 0; attempt < znode::kLimitChangeAttemptsMax; ++attempt) {
        auto response = co_await try_limit_change(*writer, *change);
        if (response) co_return std::move(*response);
    }
    co_return error_reply(wire::ErrorCode::kBadVersion, znode::kLimitsPath);
}

}  // namespace

void add_limit_routes(Router& router, Services& services) {
    services.members.serve<HitsRequest>([&services](HitsRequest) { return own_hits(services.queries); });
    router.add(reading_state({"GET", "/api/v1/limits", AccessRole::kReader,
                              [&services](Call call) { return read_limits(services, std::move(call)); }}));
    for (const char* method : {"PUT", "DELETE"}) {
        router.add({method, "/api/v1/limits/*", AccessRole::kOperator,
                    [&services](Call call) { return change_limit(services, std::move(call)); }});
    }
}

}  // namespace zabd::admin
