// /api/v1/tenants: lists, shows, adds, changes and removes tenants, as `zabctl tenant` does. GET /api/v1/can: says which
// rule allows or forbids an operation.
#include "admin/api/tree_transfers.hpp"
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/member_queries.hpp"
#include "admin/reply.hpp"
#include "client/client.hpp"
#include "core/inspect/inspect.hpp"
#include "ops/tenants/changes.hpp"
#include "znode/path.hpp"

#include <boost/system/system_error.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using TenantJson = ops::tenants::Json;

// --- asking the members ---

struct TenantsRequest {
    static constexpr Topic kTopic = Topic::kTenants;
    using Answer = wire::TenantAnswer;
    wire::TenantQuestion question;
    std::vector<wire::Id> caller;

    static void fields(auto& self, auto&& visit) { visit(self.question, self.caller); }
};

asio::awaitable<wire::TenantAnswer> ask_own_core(server::Queries& queries, TenantsRequest request) {
    auto query = [&request](server::QueryContext& context) {
        return context.core().inspect().answer(request.question, request.caller);
    };
    co_return co_await ask(queries, std::move(query));
}

ops::tenants::Ask asking_own_core(server::Queries& queries, std::vector<wire::Id> caller) {
    return [&queries, caller = std::move(caller)](wire::TenantQuestion question) {
        return ask_own_core(queries, {std::move(question), caller});
    };
}

asio::awaitable<ops::tenants::Answers> ask_all_members(MemberQueries& members, TenantsRequest request) {
    auto asked = members.ask(members.select("all"), std::move(request));
    auto gathered = co_await std::move(asked);
    ops::tenants::Answers all{std::move(gathered.answers), std::move(gathered.missing)};
    co_return all;
}

ops::tenants::Members members_for(Services& services, const Caller& caller) {
    return {asking_own_core(services.queries, caller.identities),
            [&services, identities = caller.identities](wire::TenantQuestion question) {
                return ask_all_members(services.members, {std::move(question), identities});
            }};
}

// --- replies ---

http::Response tenant_reply(const TenantJson& body, unsigned status = 200) {
    return json_text_reply(body.dump(-1, ' ', false, TenantJson::error_handler_t::replace), status);
}

http::Response tenant_refusal_reply(const ops::tenants::Refusal& refusal) {
    const auto [status, hint] = [&]() -> std::pair<unsigned, const char*> {
        switch (refusal.kind) {
            using enum ops::tenants::Refusal::Kind;
            case kInvalid: return {400, nullptr};
            case kNoIdentity: return {400, "name identities in manage, write or read"};
            case kNotAllowed: return {403, nullptr};
            case kNoTenant: return {404, nullptr};
            case kExists: return {409, "POST changes it"};
            case kNotEmpty: return {409, "add nodes=delete or nodes=leave-open"};
            case kUnconfirmed: return {409, "add confirm=true to go on"};
            case kUnsupported:
            case kIncomplete: break;
        }
        return {409, nullptr};
    }();
    auto body = refusal.details;
    body["error"] = {{"code", ops::tenants::kRefusalCodes.at(std::to_underlying(refusal.kind))},
                     {"message", refusal.message}};
    if (hint) body["hint"] = hint;
    return tenant_reply(body, status);
}

asio::awaitable<http::Response> reply_to(asio::awaitable<TenantJson> task) {
    try {
        const auto result = co_await std::move(task);
        co_return tenant_reply(result);
    } catch (const ops::tenants::Refusal& refusal) {
        co_return tenant_refusal_reply(refusal);
    } catch (const boost::system::system_error& failed) {
        co_return failure_reply(failed.code(), znode::kTenantsPath);
    }
}

// --- reading ---

asio::awaitable<TenantJson> list_tenants(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto cursor = parameters.text("cursor").value_or("");
    const auto limit = std::min(parameters.number("limit", 1, INT64_MAX).value_or(kPageDefault), kPageMax);
    parameters.finish();
    const auto own = asking_own_core(services.queries, call.caller.identities);
    co_return co_await ops::tenants::list(own, cursor, static_cast<std::size_t>(limit));
}

asio::awaitable<TenantJson> show_tenant(Services& services, Call call) {
    Parameters(call.request).finish();
    const auto members = members_for(services, call.caller);
    co_return co_await ops::tenants::show(members, call.rest);
}

asio::awaitable<TenantJson> explain_access(Services& services, Call call) {
    ops::tenants::AccessQuestion question;
    const auto [first, last] = call.request.query.equal_range("as");  // the one parameter that may be repeated
    for (auto one = first; one != last; ++one) question.identities.push_back(one->second);
    call.request.query.erase(first, last);
    Parameters parameters(call.request);
    question.operation = parameters.text("operation").value_or("");
    question.path = parameters.text("path").value_or("");
    parameters.finish();
    const auto own = asking_own_core(services.queries, call.caller.identities);
    co_return co_await ops::tenants::can(own, question);
}

// --- changing ---

ops::tenants::Change tenant_change_of(const Call& call) {
    Parameters parameters(call.request);
    ops::tenants::Change change{.name = call.rest, .confirmed = parameters.flag("confirm")};
    parameters.finish();
    auto body = Body::or_empty(call.request.body);
    if (const auto subtree = body.text("subtree")) change.fields.emplace_back("subtree", *subtree);
    for (const std::string key : {"revoke", "read", "write", "manage"}) {
        const auto* identities = body.find(key);
        if (!identities) continue;
        if (!identities->is_array() || identities->empty() ||
            !std::all_of(identities->begin(), identities->end(),
                         [](const nlohmann::json& one) { return one.is_string(); }))
            throw BadRequest{key + " must be an array of one or more identities"};
        for (const auto& identity : *identities) change.fields.emplace_back(key, identity.get<std::string>());
    }
    if (auto limits = body.object("limits")) {
        for (std::string key :
             {"requests", "bytes", "sessions", "watches", "ephemerals", "quota_nodes", "quota_bytes"}) {
            const auto* amount = limits->find(key);
            if (!amount) continue;
            std::ranges::replace(key, '_', '-');
            change.fields.emplace_back(key, amount->is_string() ? amount->get<std::string>() : amount->dump());
        }
        limits->finish();
    }
    body.finish();
    if (change.fields.empty() && call.request.method == "POST") throw BadRequest{"name a grant or a limit to change"};
    return change;
}

ops::tenants::Nodes nodes_parameter(const http::Request& request) {
    using enum ops::tenants::Nodes;
    if (!request.body.empty()) throw BadRequest{"a DELETE request cannot have a body"};
    Parameters parameters(request);
    const auto nodes = parameters.text("nodes");
    parameters.finish();
    if (nodes && nodes != "delete" && nodes != "leave-open") throw BadRequest{"nodes must be delete or leave-open"};
    return !nodes ? kRefuse : nodes == "delete" ? kDelete : kLeaveOpen;
}

asio::awaitable<CallerClient> tenant_writer(Services& services, Call& call) {
    call.caller.let_operators_token_act_as_super();
    return services.sessions.shared_only(call);
}

asio::awaitable<TenantJson> write_tenant(Services& services, Call call) {
    const auto change = tenant_change_of(call);
    const auto writer = co_await tenant_writer(services, call);
    const auto members = members_for(services, call.caller);
    const auto write = call.request.method == "PUT" ? ops::tenants::add : ops::tenants::change;
    co_return co_await write(*writer, members, change);
}

asio::awaitable<TenantJson> remove_tenant(Services& services, Call call) {
    const auto nodes = nodes_parameter(call.request);
    const auto writer = co_await tenant_writer(services, call);
    const auto members = members_for(services, call.caller);
    co_await call.request.memory->reserve(kPageWorkBytes);
    auto removal =
        ops::tenants::remove(*writer, members, call.rest, nodes, transaction_bounds(services), within_memory_of(call));
    co_return co_await std::move(removal);
}

}  // namespace

void add_tenant_routes(Router& router, Services& services) {
    services.members.serve<TenantsRequest>([&services](TenantsRequest request) {
        return ops::tenants::all_pages(asking_own_core(services.queries, std::move(request.caller)),
                                       std::move(request.question));
    });
    const auto handler = [&services](asio::awaitable<TenantJson> (*task)(Services&, Call)) {
        return [&services, task](Call call) { return reply_to(task(services, std::move(call))); };
    };
    router.add_list(kScanWorkBytes, reading_state({"GET", "/api/v1/tenants", kReadsNodes, handler(list_tenants)}));
    router.add(reading_state({"GET", "/api/v1/tenants/*", kReadsNodes, handler(show_tenant)}));
    router.add({"PUT", "/api/v1/tenants/*", AccessRole::kOperator, handler(write_tenant)});
    router.add({"POST", "/api/v1/tenants/*", AccessRole::kOperator, handler(write_tenant)});
    router.add({"DELETE", "/api/v1/tenants/*", AccessRole::kOperator, handler(remove_tenant)});
    router.add(reading_state({"GET", "/api/v1/can", kReadsNodes, handler(explain_access)}));
}

}  // namespace zabd::admin
