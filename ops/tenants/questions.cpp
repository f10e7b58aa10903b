#include "ops/tenants/questions.hpp"

#include "base/text.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "znode/access_decision.hpp"
#include "znode/tenant.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd::ops::tenants {
namespace {

namespace asio = boost::asio;
using wire::TenantAnswer;
using wire::TenantQuestion;

asio::awaitable<TenantAnswer> ask_at_client_port(client::Client& client, TenantQuestion question, bool syncs) {
    const auto path = std::string(wire::kTenantQueryPrefix) + hex_of_bytes(wire::encoded(question));
    const client::ReadOptions options{.linearizable = syncs};
    const auto [error, node] = co_await client.get(path, options, client::kAsValue);
    if (error && error != client::Errc::kNoNode) throw boost::system::system_error(error);
    auto answer = error || node.stat.czxid != Zxid{} ? std::nullopt : wire::decoded<TenantAnswer>(node.data);
    if (!answer)
        throw Refusal{Refusal::Kind::kUnsupported,
                      "this needs zabd 0.7.0 or later, and the server " + client.server() + " is older, or ZooKeeper"};
    co_return *std::move(answer);
}

void add_page(TenantAnswer& sum, TenantAnswer page) {
    sum.usage.sessions += page.usage.sessions;
    sum.usage.watches += page.usage.watches;
    for (auto& client : page.clients) {
        if (sum.clients.empty() || sum.clients.back().session != client.session || client.session == SessionId::kNone) {
            sum.clients.push_back(std::move(client));
            continue;
        }
        sum.clients.back().watches += client.watches;
        sum.clients.back().is_certain |= client.is_certain;
    }
    sum.more = page.more;
    sum.next = std::move(page.next);
}

}  // namespace

Ask asking(client::Client& client, bool syncs) {
    return [&client, syncs](TenantQuestion question) { return ask_at_client_port(client, std::move(question), syncs); };
}

asio::awaitable<TenantAnswer> answer_of(const Ask& ask, TenantQuestion question) {
    using enum Refusal::Kind;
    auto asked = ask(std::move(question));
    auto answer = co_await std::move(asked);
    switch (answer.error) {
        case wire::ErrorCode::kOk: co_return answer;
        case wire::ErrorCode::kNoAuth: throw Refusal{kNotAllowed, answer.why};
        case wire::ErrorCode::kNoNode: throw Refusal{kNoTenant, answer.why};
        case wire::ErrorCode::kBadArguments: throw Refusal{kInvalid, answer.why};
        default: throw Refusal{kUnsupported, answer.why};
    }
}

asio::awaitable<TenantAnswer> all_pages(Ask ask, TenantQuestion question) {
    auto first = ask(question);
    auto sum = co_await std::move(first);
    while (sum.more && sum.clients.size() <= kClientsListedMax) {
        question.from = sum.next;
        auto next = ask(question);
        auto page = co_await std::move(next);
        if (page.error != wire::ErrorCode::kOk) co_return page;
        add_page(sum, std::move(page));
    }
    sum.more = sum.clients.size() > kClientsListedMax;
    if (sum.more) sum.clients.resize(kClientsListedMax);
    co_return sum;
}

void Answers::drop_errors() {
    for (const auto& [server, answer] : answers)
        if (answer.error != wire::ErrorCode::kOk) missing.emplace(server, answer.why);
    for (const auto& [server, why] : missing) answers.erase(server);
}

void Answers::put_missing(Json& object) const {
    for (const auto& [server, why] : missing)
        object["missing"].push_back({{"server", std::to_underlying(server)}, {"reason", why}});
}

Json json_of(const wire::TenantView& view) {
    const auto tenant = znode::parse_tenant(view.name, view.record).tenant;
    const auto amount = [](const std::optional<std::uint64_t>& limit) { return limit ? Json(*limit) : Json(); };
    Json value{{"name", view.name}, {"subtree", tenant.subtree}, {"access", znode::level_of({view.access, {}})}};
    if (view.access == znode::kGrantManage) value["grants"] = Json::array();
    for (const auto& grant : view.grants)
        value["grants"].push_back(
            {{"identity", grant.id.scheme + ":" + grant.id.id}, {"level", znode::level_of(grant)}});
    auto& limits = value["limits"];
    for (const auto& field : znode::kLimitFields) limits[std::string(field.name)] = amount(tenant.limits.*field.value);
    limits["quota_nodes"] = amount(tenant.quota.nodes);
    limits["quota_bytes"] = amount(tenant.quota.bytes);
    value["usage"] = {{"nodes", view.nodes}, {"bytes", view.bytes}, {"ephemerals", view.ephemerals}};
    return value;
}

asio::awaitable<Json> list(const Ask& ask, std::string from, std::size_t limit) {
    auto tenants = Json::array();
    std::optional<std::string> next = std::move(from);
    while (next && tenants.size() < limit) {
        const TenantQuestion question{.kind = TenantQuestion::Kind::kList, .from = {.name = *next}};
        const auto page = co_await answer_of(ask, question);
        const auto count = std::min(page.tenants.size(), limit - tenants.size());
        for (std::size_t i = 0; i < count; ++i) tenants.push_back(json_of(page.tenants[i]));
        next.reset();
        if (page.more) next = page.next.name;
        if (count < page.tenants.size()) next = page.tenants[count].name;
    }
    Json result;
    result["tenants"] = std::move(tenants);
    result["next"] = next ? Json(*next) : Json();
    co_return result;
}

asio::awaitable<Json> show(const Members& members, std::string name) {
    const TenantQuestion question{.kind = TenantQuestion::Kind::kUsage, .name = std::move(name)};
    const auto own = co_await answer_of(members.one, question);
    auto asked = members.all(question);
    auto all = co_await std::move(asked);
    all.drop_errors();
    auto result = json_of(own.tenants.at(0));
    result["members"] = Json::array();
    for (const auto& [server, answer] : all.answers)
        result["members"].push_back({{"server", std::to_underlying(server)},
                                     {"requests", answer.usage.requests_per_second},
                                     {"bytes", answer.usage.bytes_per_second},
                                     {"sessions", answer.usage.sessions},
                                     {"watches", answer.usage.watches}});
    all.put_missing(result);
    co_return result;
}

asio::awaitable<Json> can(const Ask& ask, AccessQuestion asked) {
    const auto* permission = std::ranges::find(kOperations, asked.operation, znode::permission_name);
    if (permission == kOperations.end())
        throw Refusal{Refusal::Kind::kInvalid, "the operation is one of read, write, create, delete and admin"};
    const TenantQuestion question{.kind = TenantQuestion::Kind::kAccess,
                                  .text = asked.path,
                                  .permission = *permission,
                                  .identities = asked.identities};
    const auto answer = co_await answer_of(ask, question);
    Json result{
        {"operation", asked.operation}, {"path", asked.path}, {"allowed", answer.allowed}, {"rule", answer.why}};
    co_return result;
}

}  // namespace zabd::ops::tenants
