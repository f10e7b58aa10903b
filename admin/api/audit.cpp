// GET /api/v1/audit: a search in the audit logs. Each member records its own clients.
#include "admin/api/audit.hpp"

#include "admin/ask.hpp"
#include "admin/audit/audit_pages.hpp"
#include "admin/audit/audit_records.hpp"
#include "admin/auth/path_visibility.hpp"
#include "admin/auth/tenant_grants.hpp"
#include "admin/body.hpp"
#include "admin/data_jobs.hpp"
#include "admin/json_text.hpp"
#include "admin/reply.hpp"
#include "admin/team_turns.hpp"
#include "base/number.hpp"
#include "znode/path.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::int64_t kAuthorsBytesMax = 64 << 20;
constexpr int kAuthorsPagesMax = 50;
constexpr std::chrono::seconds kAuthorsTimeout{10};
constexpr const char* kAuditOff = "its audit log is off";

struct AuditRequest {
    static constexpr Topic kTopic = Topic::kAudit;
    struct Answer {
        bool enabled = false;
        AuditResults found{};

        static void fields(auto& self, auto&& visit) { visit(self.enabled, self.found); }
    };
    struct Start {
        std::int64_t server = 0;
        std::string position{};

        static void fields(auto& self, auto&& visit) { visit(self.server, self.position); }
    };
    AuditQuery query;  // without a cursor
    std::vector<Start> starts{};
    PathVisibility visibility{};

    static void fields(auto& self, auto&& visit) { visit(self.query, self.starts, self.visibility); }
};

/// Only its managers see the records of a tenant's nodes and quotas. Some refusals have no zxid.
bool is_shown_record(const TenantGrants& tenants, const json& record) {
    const auto path = audit_field(record, "path");
    const auto skipped = znode::is_at_or_below(path, znode::kQuotaPath) ? znode::kQuotaPath.size() : 0;
    const auto* tenant = tenants.covering(std::string_view(path).substr(skipped));
    if (!tenant) return true;
    const auto& since = tenant->second.managed_since;
    const auto zxid = parse_hex(audit_field(record, "zxid"));
    return since && (zxid ? Zxid{*zxid} > since->zxid : audit_field(record, "time") > audit_time(since->time));
}

/// Files are read on a separate thread, so that the admin thread does not wait for the disk.
asio::awaitable<AuditRequest::Answer> answer_audit(Services& services, DataJobs& jobs, AuditRequest request) {
    AuditRequest::Answer answer{.enabled = services.audit.enabled()};
    auto& query = request.query;
    const auto& visibility = request.visibility;
    TenantGrants tenants;
    const auto copy_grants = [&](server::QueryContext& context) {
        tenants = TenantGrants::all(context.core().inspect(), visibility.identities);
    };
    if (!visibility.everything) co_await run_on_core(services.queries, copy_grants);
    // A search for a hidden path finds nothing, because a hit would reveal that the path exists.
    const bool hidden = co_await is_hidden(services.queries, visibility, query.path);
    if (!answer.enabled || (hidden && !tenants.managed_since(query.path))) co_return answer;

    for (const auto& [server, position] : request.starts)
        if (server == std::to_underlying(services.members.self())) query.cursor = position;
    query.bytes_max = std::min(query.bytes_max, kAuthorsBytesMax);
    const auto screen = tenants.empty() ? AuditScreen() : AuditScreen(std::bind_front(is_shown_record, tenants));
    const auto search = [&services, query, screen] { return services.audit.search(query, screen); };
    answer.found = co_await jobs.run(search);
    if (answer.found.cursor_bad) throw BadRequest{kBadCursor};
    if (visibility.everything) co_return answer;

    std::vector<json> records;
    std::vector<std::string> paths;
    paths.reserve(answer.found.records.size());
    for (const auto& record : answer.found.records)
        paths.push_back(audit_field(records.emplace_back(parse_json(record.line)), "path"));
    const auto shown = co_await redact_paths(services.queries, visibility, paths);
    for (std::size_t i = 0; i < records.size(); ++i) {
        if (shown[i] == paths[i] || tenants.managed_since(paths[i])) continue;
        records[i]["path"] = shown[i].value_or(std::string(core::kHiddenRest));
        answer.found.records[i].line = json_text(records[i]);
    }
    co_return answer;
}

/// An application searches only within one tenant. A path above it, or none, stands for its subtree.
std::string searched_by_team(const TenantGrants& grants, const Caller& caller, const std::string& path) {
    if (grants.managed_since(path)) return path;
    const auto subtrees = grants.managed_from(path.empty() ? znode::kRootPath : path);
    if (subtrees.empty()) fail_without_grant(caller, AccessRole::kReader, wire::kAdmin);
    if (subtrees.size() > 1) throw BadRequest{"the caller manages several tenants: give a path within one of them"};
    return subtrees.front();
}

AuditQuery audit_query_of(const http::Request& request) {
    const auto text = [&](std::string_view name) { return request.parameter(name).value_or(""); };
    AuditQuery query{.user = text("user"),
                     .session = text("session"),
                     .path = text("path"),
                     .operation = text("operation"),
                     .result = text("result")};
    if (query.path.size() > 1 && query.path.ends_with('/')) query.path.pop_back();
    const auto limit = count_parameter(request, "limit", kPageDefault, kPageMax);
    if (!limit) throw BadRequest{"limit must be a number from 1 to 1000"};
    query.limit = static_cast<std::int64_t>(*limit);
    if (const auto since = request.parameter("since_ms")) {
        constexpr std::int64_t kYear9999 = 253'402'300'799'999;
        query.since_ms = parse_number<std::int64_t>(*since).value_or(-1);
        if (query.since_ms < 0 || query.since_ms > kYear9999)
            throw BadRequest{"since_ms must be a time in ms since 1970"};
    }
    return query;
}

/// Null: the line is not a flat JSON object, as the records are.
json record_in(const AuditRecord& record) {
    auto object = parse_json(record.line);
    return object.is_object() && std::ranges::all_of(object, &json::is_primitive) ? std::move(object) : json();
}

asio::awaitable<http::Response> get_audit(Services& services, TeamTurns& turns, Call call) {
    AuditRequest request{.query = audit_query_of(call.request), .visibility = PathVisibility::of(call.caller)};
    const auto grants = co_await grants_of(services.queries, call.caller);
    http::Permit turn;
    if (call.caller.role == AccessRole::kApplication) {
        request.query.path = searched_by_team(grants, call.caller, request.query.path);
        turn = co_await turns.take(call);
    }
    auto servers = services.members.select(call.request.parameter("servers"));
    auto cursors = parse_audit_cursor(call.request.parameter("cursor").value_or(""));
    if (!cursors) throw BadRequest{kBadCursor};
    if (cursors->empty())
        for (const auto server : servers) (*cursors)[server];
    std::erase_if(servers, [&](ServerId server) { return !cursors->contains(server); });
    for (const auto server : servers) request.starts.push_back({std::to_underlying(server), cursors->at(server)});
    auto gathered = co_await services.members.ask(servers, request);

    const bool enabled = services.audit.enabled() ||
                         std::ranges::any_of(gathered.answers, [](const auto& one) { return one.second.enabled; });
    std::map<ServerId, AuditResults> found;
    for (auto& [server, answer] : gathered.answers) {
        if (enabled && !answer.enabled) gathered.missing.emplace(server, kAuditOff);
        found.emplace(server, std::move(answer.found));
    }
    const auto page = audit_page(*std::move(cursors), found, static_cast<std::size_t>(request.query.limit));
    json body{{"enabled", enabled}, {"records", json::array()}, {"next", page.next.empty() ? json() : json(page.next)}};
    const bool hidden = co_await is_hidden(services.queries, request.visibility, request.query.path);
    put_hidden(body, hidden && !grants.managed_since(request.query.path));
    put_missing(body, gathered.missing);
    for (const auto& [server, record] : page.records) {
        auto object = record_in(record);
        if (object.is_null()) continue;
        object["server"] = std::to_underlying(server);
        body["records"].push_back(std::move(object));
    }
    co_return json_reply(body);
}

}  // namespace

asio::awaitable<Authors> find_authors(Services& services, std::string path, std::set<Zxid> zxids) {
    Authors authors;
    AuditRequest request{.query = {.path = std::move(path),
                                   .result = "success",
                                   .limit = std::min(std::ssize(zxids), kPageMax),
                                   .bytes_max = kAuthorsBytesMax},
                         .visibility = {.everything = true}};
    auto servers = services.members.select("all");
    // A transaction has a record for each operation, and later ones come first. So one page may not be enough.
    for (int page = 0; page < kAuthorsPagesMax && !zxids.empty() && !servers.empty(); ++page) {
        auto gathered = co_await services.members.ask(servers, request, kAuthorsTimeout);
        authors.missing.merge(gathered.missing);
        servers.clear();
        request.starts.clear();
        for (const auto& [server, answer] : gathered.answers) {
            if (!answer.enabled) authors.missing.emplace(server, kAuditOff);
            Zxid zxid;
            for (const auto& record : answer.found.records) {
                const auto object = record_in(record);
                zxid = Zxid{parse_hex(audit_field(object, "zxid")).value_or(0)};
                if (zxids.erase(zxid) != 0) authors.by_zxid[zxid] = {server, audit_field(object, "user")};
            }
            const bool is_full = std::ssize(answer.found.records) == request.query.limit && !answer.found.next.empty();
            if (!is_full || zxids.empty() || zxid < *zxids.begin()) continue;
            servers.push_back(server);
            request.starts.push_back({std::to_underlying(server), answer.found.next});
        }
        request.query.limit = kPageMax;
    }
    co_return authors;
}

void add_audit_routes(Router& router, Services& services) {
    services.members.serve<AuditRequest>([&services, jobs = std::make_shared<DataJobs>()](AuditRequest request) {
        return answer_audit(services, *jobs, std::move(request));
    });
    const auto turns = std::make_shared<TeamTurns>(TeamTurns::Lines::kOnePerCaller);
    router.add_list(kPageWorkBytes, {"GET", "/api/v1/audit", kReadsNodes, [&services, turns](Call call) {
                                         return get_audit(services, *turns, std::move(call));
                                     }});
}

}  // namespace zabd::admin
