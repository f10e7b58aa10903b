#include "ops/tenants/changes.hpp"

#include "base/number.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "recipes/subtree/failure.hpp"
#include "recipes/subtree/removal.hpp"
#include "wire/inherited_acl.hpp"
#include "znode/path.hpp"
#include "znode/tenant.hpp"

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

namespace zabd::ops::tenants {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;
using wire::TenantAnswer;
using wire::TenantQuestion;
using znode::Tenant;
using Kind = Refusal::Kind;

// --- the wanted record -----------------------------------------------------------------------------------------------

/// "100MiB" as a number. Any other text stays, for the record's parser to judge.
std::string in_bytes(const std::string& text) {
    constexpr std::array<std::string_view, 4> kUnits{"KiB", "MiB", "GiB", "TiB"};
    std::string_view unit = text;
    const auto number = take_number<std::uint64_t>(unit);
    if (!number || unit.empty()) return text;
    const auto* found = std::ranges::find(kUnits, trimmed(unit));
    const auto shift = 10 * (found - kUnits.begin() + 1);
    if (found == kUnits.end() || *number > UINT64_MAX >> shift)
        throw Refusal{Kind::kInvalid, "'" + printable(text) + "' is not a size such as 4096, 64KiB, 100MiB or 2GiB"};
    return std::to_string(*number << shift);
}

Tenant with_fields(Tenant tenant, const Change& change) {
    for (const auto& [key, value] : change.fields)
        if (const auto set = znode::set_tenant_field(tenant, key, key.ends_with("bytes") ? in_bytes(value) : value);
            !set)
            throw Refusal{Kind::kInvalid, set.error().where};
    return tenant;
}

void require_valid_name(const std::string& name) {
    if (const auto fault = znode::parse_tenant(name, "subtree=/any").fault) throw Refusal{Kind::kInvalid, *fault};
}

bool is_same(Tenant one, Tenant other) {
    std::ranges::sort(one.grants);
    std::ranges::sort(other.grants);
    return one == other;
}

bool lowers_a_grant(const Tenant& former, const Tenant& wanted) {
    return std::ranges::any_of(former.grants, [&](const wire::Acl& grant) {
        const auto kept = std::ranges::find(wanted.grants, grant.id, &wire::Acl::id);
        return kept == wanted.grants.end() || (grant.permissions & ~kept->permissions) != 0;
    });
}

// --- the stored record -----------------------------------------------------------------------------------------------

struct StoredRecord {
    Tenant tenant;
    client::Stat stat;
};

bool is_conflict(const boost::system::error_code& error) {
    return error == Errc::kBadVersion || error == Errc::kNodeExists || error == Errc::kNoNode;
}

Refusal only_operators() { return {Kind::kNotAllowed, "only operators change tenants"}; }
Refusal no_tenant(const std::string& name) { return {Kind::kNoTenant, "there is no tenant " + name}; }
Refusal keeps_changing(const std::string& name) {
    return {Kind::kIncomplete, "other clients keep changing the tenant " + name + " or its subtree: try again later"};
}

asio::awaitable<std::optional<StoredRecord>> read_record(client::Client& client, const std::string& name) {
    const auto path = znode::record_path(name);
    const client::ReadOptions options{.linearizable = true};
    const auto [error, node] = co_await client.get(path, options, kAsValue);
    if (error == Errc::kNoNode) co_return std::nullopt;
    if (error == Errc::kNoAuth) throw only_operators();
    if (error) throw boost::system::system_error(error);
    StoredRecord record{znode::parse_tenant(name, node.data).tenant, node.stat};
    co_return record;
}

TenantQuestion question_about(const Tenant& tenant, TenantQuestion::Kind kind) {
    return {.kind = kind, .name = tenant.name, .text = znode::text_of(tenant)};
}

/// Members that have just started need a second to tell each other that they enforce tenants.
asio::awaitable<TenantAnswer> checked(const Members& members, const Tenant& tenant) {
    constexpr int kPausesMax = 10;
    constexpr client::Millis kPause{200};
    const auto question = question_about(tenant, TenantQuestion::Kind::kCheck);
    asio::steady_timer timer(co_await asio::this_coro::executor);
    for (int pauses = 0;; ++pauses) {
        try {
            co_return co_await answer_of(members.one, question);
        } catch (const Refusal& refusal) {
            if (refusal.kind != Kind::kUnsupported || pauses == kPausesMax) throw;
        }
        timer.expires_after(kPause);
        co_await timer.async_wait(asio::use_awaitable);
    }
}

/// The leader tells a client only BadArguments, and may know more than the member that has checked the record.
asio::awaitable<Refusal> leaders_refusal(const Members& members, const Tenant& tenant) {
    auto asked = members.all(question_about(tenant, TenantQuestion::Kind::kCheck));
    const auto all = co_await std::move(asked);
    Refusal refusal{Kind::kUnsupported, "the leader has refused the record, and its log says why"};
    for (const auto& [server, answer] : all.answers)
        if (answer.error == wire::ErrorCode::kBadArguments || answer.error == wire::ErrorCode::kUnimplemented)
            refusal = {answer.error == wire::ErrorCode::kBadArguments ? Kind::kInvalid : Kind::kUnsupported,
                       answer.why};
    co_return refusal;
}

/// False: somebody else has changed the records since `former` was read.
asio::awaitable<bool> write_record(client::Client& client, const Members& members, const Tenant& tenant,
                                   const std::optional<StoredRecord>& former) {
    const auto path = znode::record_path(tenant.name);
    const client::CreateOptions open{.acl = &client::open_acl()};  // the tenants' own rules protect the records
    client::Multi multi;
    if (former) {
        multi.set(path, znode::text_of(tenant), former->stat.version).if_czxid(former->stat.czxid);
    } else {
        const auto parent = co_await client.exists(znode::kTenantsPath);
        if (!parent) multi.create(znode::kTenantsPath, "", open);
        multi.create(path, znode::text_of(tenant), open);
    }
    const auto [error, results] = co_await client.multi(multi, kAsValue);
    if (is_conflict(error)) co_return false;
    if (error == Errc::kNoAuth) throw only_operators();
    if (error == Errc::kBadArguments) {
        auto refusal = co_await leaders_refusal(members, tenant);
        throw std::move(refusal);
    }
    if (error) throw boost::system::system_error(error);
    co_return true;
}

// --- connected clients -----------------------------------------------------------------------------------------------

Json shut_out_json(ServerId server, const wire::ShutOutClient& client) {
    const auto ago = [](std::int64_t ms) { return ms < 0 ? Json() : Json(ms); };
    return {{"server", std::to_underlying(server)},
            {"session", hex(client.session)},
            {"address", client.address},
            {"identities", client.identities},
            {"keeps", client.keeps == 0 ? Json() : Json(znode::level_of({client.keeps, {}}))},
            {"ephemerals", client.ephemerals},
            {"watches", client.watches},
            {"read_ms_ago", ago(client.read_ms_ago)},
            {"written_ms_ago", ago(client.written_ms_ago)},
            {"certain", client.is_certain}};
}

asio::awaitable<void> require_nobody_shut_out(const Members& members, const Tenant& tenant,
                                              const std::vector<std::string>& warnings) {
    auto asked = members.all(question_about(tenant, TenantQuestion::Kind::kShutOut));
    auto all = co_await std::move(asked);
    all.drop_errors();
    auto clients = Json::array();
    bool more = false;
    for (const auto& [server, answer] : all.answers) {
        more = more || answer.more;
        for (const auto& client : answer.clients) clients.push_back(shut_out_json(server, client));
    }
    if (clients.empty() && all.missing.empty()) co_return;
    const auto count = (more ? "more than " : "") + std::to_string(clients.size());
    auto message = clients.empty() ? "not all members have said which of their clients use " + tenant.subtree
                                   : count + (clients.size() == 1 ? " connected client" : " connected clients") +
                                         " would lose access to " + tenant.subtree;
    Json details{{"clients", std::move(clients)}, {"warnings", warnings}};
    all.put_missing(details);
    throw Refusal{Kind::kUnconfirmed, std::move(message), std::move(details)};
}

// --- the subtree -----------------------------------------------------------------------------------------------------

asio::awaitable<void> create_top(client::Client& client, const Tenant& tenant) {
    const auto inherited = wire::parent_acl();
    const std::string_view subtree = tenant.subtree;
    for (std::size_t end = 0; end != subtree.size();) {
        end = std::min(subtree.find('/', end + 1), subtree.size());
        const auto path = subtree.substr(0, end);
        const client::CreateOptions options{.acl = path == subtree ? &client::open_acl() : &inherited};
        const auto [error, created] = co_await client.create(path, "", options, kAsValue);
        if (error && error != Errc::kNodeExists)
            throw Refusal{Kind::kIncomplete, "the tenant " + tenant.name + " is in force, but creating " +
                                                 std::string(path) + " has failed: " + error.message()};
    }
}

/// The subtree is closed first, so that its team cannot write meanwhile. nullopt: the record has changed.
asio::awaitable<std::optional<std::size_t>> delete_nodes(client::Client& client, const Members& members,
                                                         const std::optional<StoredRecord>& record,
                                                         recipes::subtree::Bounds bounds,
                                                         recipes::subtree::Supervision supervision) {
    auto closed = record->tenant;
    closed.grants.clear();
    const bool written = co_await write_record(client, members, closed, record);
    if (!written) co_return std::nullopt;
    auto removal = recipes::subtree::remove_all(client, {.root = closed.subtree}, bounds, std::move(supervision));
    try {
        co_return co_await std::move(removal);
    } catch (const recipes::subtree::Failure& stopped) {
        if (stopped.error == Errc::kNoNode) co_return 0;
        throw Refusal{Kind::kIncomplete,
                      "the tenant " + closed.name + " has no grants now, but deleting " + stopped.path +
                          " has failed: " + (stopped.why.empty() ? stopped.error.message() : stopped.why) +
                          ". Remove it again"};
    }
}

Json change_result(const TenantAnswer& answer, bool changed) {
    auto result = json_of(answer.tenants.at(0));
    result["changed"] = changed;
    result["warnings"] = answer.warnings;
    return result;
}

}  // namespace

asio::awaitable<Json> add(client::Client& client, const Members& members, Change wanted) {
    require_valid_name(wanted.name);
    auto usual = znode::default_tenant(wanted.name);
    const auto usual_grants = std::exchange(usual.grants, {});
    auto tenant = with_fields(std::move(usual), wanted);
    if (const auto set = znode::set_tenant_field(tenant, "subtree", std::string(tenant.subtree)); !set)
        throw Refusal{Kind::kInvalid, set.error().where};
    const bool has_usual_grants = tenant.grants.empty();
    const auto replaces_usual = [&](const wire::Acl& grant) {
        return grant.permissions != znode::kGrantRead || grant.id == usual_grants.front().id;
    };
    if (std::ranges::none_of(tenant.grants, replaces_usual)) {
        const TenantQuestion who{};
        const auto hello = co_await answer_of(members.one, who);
        if (has_usual_grants || hello.server.has_x509)
            tenant.grants.insert(tenant.grants.begin(), usual_grants.front());
    }
    for (int attempt = 0; attempt < znode::kLimitChangeAttemptsMax; ++attempt) {
        const auto former = co_await read_record(client, tenant.name);
        if (former && !is_same(former->tenant, tenant))
            throw Refusal{Kind::kExists, "the tenant " + tenant.name + " exists, with other settings"};
        const auto before = co_await checked(members, tenant);
        const bool has_top = before.tenants.at(0).nodes != 0;
        if (!former) {
            if (has_usual_grants && !before.server.has_x509)
                throw Refusal{Kind::kNoIdentity,
                              "the server has no mTLS, so no client could be x509:CN=" + tenant.name};
            if (has_top && !wanted.confirmed) co_await require_nobody_shut_out(members, tenant, before.warnings);
            const bool written = co_await write_record(client, members, tenant, former);
            if (!written) continue;
        }
        if (has_top) co_return change_result(before, !former);
        co_await create_top(client, tenant);
        const auto after = co_await checked(members, tenant);
        co_return change_result(after, true);
    }
    throw keeps_changing(wanted.name);
}

asio::awaitable<Json> change(client::Client& client, const Members& members, Change wanted) {
    require_valid_name(wanted.name);
    for (int attempt = 0; attempt < znode::kLimitChangeAttemptsMax; ++attempt) {
        const auto former = co_await read_record(client, wanted.name);
        if (!former) throw no_tenant(wanted.name);
        const auto tenant = with_fields(former->tenant, wanted);
        const auto answer = co_await checked(members, tenant);
        if (is_same(former->tenant, tenant)) co_return change_result(answer, false);
        if (!wanted.confirmed && lowers_a_grant(former->tenant, tenant))
            co_await require_nobody_shut_out(members, tenant, answer.warnings);
        const bool written = co_await write_record(client, members, tenant, former);
        if (written) co_return change_result(answer, true);
    }
    throw keeps_changing(wanted.name);
}

/// The leader refuses the last multi if the team has written meanwhile (znode/tenant_changes.hpp).
asio::awaitable<Json> remove(client::Client& client, const Members& members, std::string name, Nodes nodes,
                             recipes::subtree::Bounds bounds, recipes::subtree::Supervision supervision) {
    require_valid_name(name);
    const TenantQuestion who{};
    const auto caller = co_await answer_of(members.one, who);
    if (!caller.server.is_operator) throw only_operators();
    const auto path = znode::record_path(name);
    std::size_t deleted = 0;
    for (int attempt = 0; attempt < znode::kLimitChangeAttemptsMax; ++attempt) {
        const auto record = co_await read_record(client, name);
        if (!record) throw no_tenant(name);
        const auto& subtree = record->tenant.subtree;
        std::optional<client::Stat> top;
        if (!subtree.empty()) top = co_await client.exists(subtree);
        const bool is_used = top && (top->num_children != 0 || top->data_length != 0);
        if (is_used && nodes == Nodes::kRefuse)
            throw Refusal{Kind::kNotEmpty,
                          fmt::format("{} has nodes or data, which the tenant {} protects", subtree, name)};
        if (is_used && nodes == Nodes::kDelete) {
            const auto count = co_await delete_nodes(client, members, record, bounds, supervision);
            deleted += count.value_or(0);
            continue;
        }
        const bool left_open = top && nodes == Nodes::kLeaveOpen;
        client::Multi multi;
        multi.check(path, record->stat.version).if_czxid(record->stat.czxid);
        if (left_open) multi.set(path, znode::text_of(record->tenant));
        if (top && !left_open) multi.remove(subtree, top->version).if_czxid(top->czxid);
        multi.remove(path);
        const auto [error, results] = co_await client.multi(multi, kAsValue);
        if (is_conflict(error) || error == Errc::kNotEmpty) continue;
        if (error) throw boost::system::system_error(error);
        deleted += top && !left_open ? 1 : 0;
        Json result{{"name", name}, {"subtree", subtree}, {"deleted", deleted}, {"left_open", left_open}};
        co_return result;
    }
    throw keeps_changing(name);
}

}  // namespace zabd::ops::tenants
