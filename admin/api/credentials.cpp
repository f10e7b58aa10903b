// /api/v1/credentials and /api/v1/revocations: issues, lists and revokes credentials, also for `zabctl credential`.
// ops/credentials decides. This file asks the members, and writes the records in the caller's session.
#include "admin/ask.hpp"
#include "admin/auth/caller_credentials.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/member_queries.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "client/as_value.hpp"
#include "client/client.hpp"
#include "core/inspect/inspect.hpp"
#include "net/tls/leaf_certificate.hpp"
#include "ops/credentials/plans.hpp"
#include "server/feed/revoked_certificates.hpp"
#include "server/system/process.hpp"
#include "storage/backup/recovery_target.hpp"
#include "znode/path.hpp"
#include "znode/tenants.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/system/system_error.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <openssl/rand.h>

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {
namespace credential_routes {

namespace asio = boost::asio;
using namespace ops::credentials;  // NOLINT(google-build-using-namespace)
using znode::Credential;
using Json = nlohmann::ordered_json;

constexpr std::size_t kRecordsPerMulti = 200;
constexpr int kAttemptsMax = 5;
constexpr std::chrono::seconds kConfirmationMax{5};

// --- asking the members ----------------------------------------------------------------------------------------------

struct ReportRequest {
    static constexpr Topic kTopic = Topic::kCredentials;
    using Answer = MemberReport;
    std::string from{};
    std::int64_t uses_max = 0;

    static void fields(auto& self, auto&& visit) { visit(self.from, self.uses_max); }
};

MemberReport report_of(const server::QueryContext& context, const ReportRequest& request) {
    const auto member = context.core().inspect();
    MemberReport report{.zxid_applied = member.zxid_applied(),
                        .started = WallTime{std::to_underlying(server::wall_now()) - member.status().uptime.count()}};
    if (const auto known = member.credentials())
        for (const auto& [fingerprint, role] : known->file_tokens)
            report.file_tokens.push_back({fingerprint, std::string(znode::name_of(role))});
    for (const auto& [port, tls] : context.stats().tls_ports)
        for (const auto& own : tls.own) report.own_certificates.push_back({own.key, own.subject});
    const auto& uses = member.credential_uses();
    auto next = uses.lower_bound(request.from);
    for (; next != uses.end() && std::ssize(report.uses) < std::min(request.uses_max, kPageMax); ++next) {
        const auto& use = next->second;
        report.uses.push_back({next->first, use.at, use.connections, use.subject, use.expires});
    }
    if (next != uses.end()) report.next = next->first;
    return report;
}

asio::awaitable<MemberReport> own_report(server::Queries& queries, ReportRequest request) {
    auto query = [&request](server::QueryContext& context) { return report_of(context, request); };
    co_return co_await ask(queries, std::move(query));
}

asio::awaitable<Gathered<MemberReport>> reports_of(MemberQueries& members, std::vector<ServerId> servers,
                                                   ReportRequest request, Millis timeout = MemberQueries::kTimeout) {
    auto asked = members.ask(std::move(servers), std::move(request), timeout);
    auto gathered = co_await std::move(asked);
    for (auto& [server, why] : gathered.missing) {
        if (gathered.timed_out.contains(server)) why = "it does not answer";
        if (why == kUnknownTopic) why = "it runs zabd 0.6 or older, which knows no credentials";
    }
    co_return gathered;
}

Json json_of_missing(const MissingMembers& missing) {
    auto list = Json::array();
    for (const auto& [server, why] : missing) list.push_back({{"server", std::to_underlying(server)}, {"reason", why}});
    return list;
}

/// Has every change that was acknowledged before.
asio::awaitable<znode::CredentialTable> current_table(Services& services) {
    co_await services.gate.confirm();
    auto query = [](server::QueryContext& context) {
        const auto known = context.core().inspect().credentials();
        return known ? std::optional(known->table) : std::nullopt;
    };
    auto table = co_await ask(services.queries, std::move(query));
    if (!table) throw RequestFailed{error_reply(503, "NotServing", "this server is loading its tree")};
    co_return *std::move(table);
}

// --- writing ---------------------------------------------------------------------------------------------------------

void throw_if_failed(const boost::system::error_code& error) {
    if (error == client::Errc::kNoAuth)
        throw Refusal{Refusal::Kind::kNotAllowed, "only an operator's token and the super user change credentials"};
    if (error == client::Errc::kInvalidAcl)
        throw Refusal{Refusal::Kind::kRefused,
                      "the leader is ZooKeeper or zabd 0.6, which cannot store credentials. Finish the upgrade first"};
    if (error) throw boost::system::system_error(error);
}

/// Under a leader that knows no credentials, anybody may have created this node with another ACL.
asio::awaitable<void> prepare_parent(client::Client& client) {
    const auto& acl = znode::credentials_acl();
    const auto [error, stored] = co_await client.get_acl(znode::kCredentialsPath, client::kAsValue);
    if (error == client::Errc::kNoNode) {
        const client::CreateOptions options{.acl = &acl};
        const auto [refused, made] = co_await client.create(znode::kCredentialsPath, "", options, client::kAsValue);
        if (refused != client::Errc::kNodeExists) throw_if_failed(refused);
        co_return;
    }
    throw_if_failed(error);
    if (stored.acl == acl) co_return;
    const auto [refused, stat] = co_await client.set_acl(znode::kCredentialsPath, acl, client::kAsValue);
    throw_if_failed(refused);
}

/// Adds the records to the multi, and executes it. False: somebody else has changed a node since it was read.
asio::awaitable<bool> store(Services& services, client::Client& client, const znode::CredentialTable& table,
                            std::span<const Credential> records, client::Multi multi) {
    co_await prepare_parent(client);
    for (const auto& record : records) {
        const auto path = znode::credential_path(record.fingerprint);
        if (table.find(record.fingerprint)) {
            multi.set(path, znode::text_of(record));
        } else {
            multi.create(path, znode::text_of(record), {.acl = &znode::credentials_acl()});
        }
    }
    const auto [error, results] = co_await client.multi(multi, client::kAsValue);
    if (error == client::Errc::kNodeExists || error == client::Errc::kNoNode || error == client::Errc::kBadVersion)
        co_return false;
    if (error != client::Errc::kBadArguments) {
        throw_if_failed(error);
        co_return true;
    }
    // The leader tells a client no reason, so this member repeats its checks.
    auto query = [records](server::QueryContext& context) { return context.core().inspect().why_refused(records); };
    const auto present = co_await current_table(services);
    auto why = co_await ask(services.queries, std::move(query));
    const auto has_changed = [&](const Credential& one) {
        return table.find(one.fingerprint) != present.find(one.fingerprint);
    };
    if (why.empty() || std::ranges::any_of(records, has_changed)) co_return false;
    throw Refusal{Refusal::Kind::kRefused, std::move(why)};
}

Refusal not_stored() { return {Refusal::Kind::kRefused, "the leader keeps refusing the change. Its log may say why"}; }

// --- issuing ---------------------------------------------------------------------------------------------------------

WantedToken wanted_token(Body& body) {
    constexpr std::chrono::years kLifetimeMax{100};
    WantedToken wanted{.name = body.text("name").value_or(""), .tenant = body.text("tenant")};
    if (const auto role = body.text("role")) {
        wanted.role = znode::role_named(*role);
        if (!wanted.role) throw BadRequest{"the role must be application, reader or operator"};
    }
    if (const auto expires = body.text("expires")) {
        wanted.lifetime = backup::parse_age(*expires);
        if (expires != "never" && (wanted.lifetime <= Millis(0) || wanted.lifetime > kLifetimeMax))
            throw BadRequest{"the expiry must be a duration such as 90s, 10m, 12h or 30d, or never"};
    }
    body.finish();
    return wanted;
}

std::string random_token() {
    std::string bytes(znode::kTokenRandomBytes, '\0');
    if (::RAND_priv_bytes(reinterpret_cast<unsigned char*>(bytes.data()), znode::kTokenRandomBytes) != 1)
        throw RequestFailed{error_reply(500, "Failed", "the random number generator failed")};
    return std::string(znode::kTokenPrefix) + hex_of_bytes(bytes);
}

/// Makes the multi depend on the tenant's record. True: it also adds a grant there, because the name has none.
asio::awaitable<bool> add_tenant_grant(client::Client& client, const Credential& token, client::Multi& multi) {
    const auto path = znode::record_path(token.tenant);
    const auto [error, node] = co_await client.get(path, client::kAsValue);
    if (error == client::Errc::kNoNode)
        throw Refusal{Refusal::Kind::kNoTenant, "there is no such tenant. See zabctl tenant list"};
    throw_if_failed(error);
    auto tenant = znode::parse_tenant(token.tenant, node.data).tenant;
    if (std::ranges::count(tenant.grants, wire::Id{"token", token.name}, &wire::Acl::id) != 0) {
        multi.check(path, node.stat.version).if_czxid(node.stat.czxid);
        co_return false;
    }
    if (const auto set = znode::set_tenant_field(tenant, "write", "token:" + token.name); !set)
        throw Refusal{Refusal::Kind::kRefused, set.error().where};
    multi.set(path, znode::text_of(tenant), node.stat.version).if_czxid(node.stat.czxid);
    co_return true;
}

/// If this fails, the next issue tries again.
asio::awaitable<void> delete_ended_tokens(client::Client& client, const znode::CredentialTable& table,
                                          const MemberReports& reports) {
    const auto ended = ended_tokens(table, reports, server::wall_now(), kRecordsPerMulti);
    client::Multi multi;
    for (const auto& fingerprint : ended) multi.remove(znode::credential_path(fingerprint));
    if (!ended.empty()) co_await client.multi(multi, client::kAsValue);
}

asio::awaitable<Json> issue_token(Services& services, const Call& call, WantedToken wanted) {
    const auto token = random_token();
    const auto table = co_await current_table(services);
    const auto record = token_record(wanted, znode::fingerprint_of(token), table, server::wall_now());
    auto asking = reports_of(services.members, services.members.select("all"), {});
    const auto reports = co_await std::move(asking);
    const auto writer = co_await services.sessions.shared_only(call);
    co_await delete_ended_tokens(*writer, table, reports.answers);
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
        client::Multi multi;
        bool granted = false;
        if (wanted.tenant) granted = co_await add_tenant_grant(*writer, record, multi);
        auto storing = store(services, *writer, table, {&record, 1}, std::move(multi));
        const bool stored = co_await std::move(storing);
        if (!stored) continue;
        auto result = json_of({record, true}, server::wall_now());
        result["token"] = token;
        result["granted"] = granted;
        result["missing"] = json_of_missing(reports.missing);
        co_return result;
    }
    throw not_stored();
}

tls::LeafCertificate certificate_in(const std::string& pem) {
    auto leaf = tls::LeafCertificate::parse(pem);
    if (!leaf) throw BadRequest{"the member certificate " + leaf.error().where};
    return *std::move(leaf);
}

asio::awaitable<Json> add_certificate(Services& services, const Call& call, znode::PresentedCertificate certificate) {
    const auto writer = co_await services.sessions.shared_only(call);
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
        const auto table = co_await current_table(services);
        const auto record = certificate_record(certificate, table, server::wall_now());
        auto storing = store(services, *writer, table, {&record, 1}, {});
        const bool stored = co_await std::move(storing);
        if (stored) co_return json_of({record, true}, server::wall_now());
    }
    throw not_stored();
}

asio::awaitable<Json> post_credential(Services& services, Call call) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto pem = body.text("certificate");
    if (pem) body.finish();
    auto task = pem ? add_certificate(services, call, server::presented_certificate(certificate_in(*pem).facts))
                    : issue_token(services, call, wanted_token(body));
    co_return co_await std::move(task);
}

// --- listing ---------------------------------------------------------------------------------------------------------

asio::awaitable<Json> list_credentials(Services& services, Call call) {
    Parameters parameters(call.request);
    const ReportRequest request{parameters.text("cursor").value_or(""),
                                std::min(parameters.number("limit", 1, INT64_MAX).value_or(kPageDefault), kPageMax)};
    parameters.finish();
    if (!request.from.empty() && !znode::is_fingerprint(request.from)) throw BadRequest{kBadCursor};
    const auto table = co_await current_table(services);
    auto asking = reports_of(services.members, services.members.select("all"), request);
    const auto reports = co_await std::move(asking);
    const auto page = page_of(table, reports.answers, request.from, static_cast<std::size_t>(request.uses_max));

    Json result{{"credentials", Json::array()}, {"next", page.next.empty() ? Json() : Json(page.next)}};
    for (const auto& listed : page.listed) result["credentials"].push_back(json_of(listed, server::wall_now()));
    WallTime known_since{};
    for (const auto& [server, report] : reports.answers) known_since = std::max(known_since, report.started);
    result["uses_known_since_ms"] = reports.missing.empty() ? Json(std::to_underlying(known_since)) : Json();
    result["missing"] = json_of_missing(reports.missing);
    co_return result;
}

// --- revoking --------------------------------------------------------------------------------------------------------

asio::awaitable<std::set<std::string>> granted_subjects(server::Queries& queries) {
    auto query = [](server::QueryContext& context) {
        std::set<std::string> subjects;
        context.core().inspect().tenants().for_each([&](const znode::Tenant& tenant) {
            for (const auto& grant : tenant.grants)
                if (grant.id.scheme == "x509") subjects.insert(grant.id.id);
        });
        return subjects;
    };
    co_return co_await ask(queries, std::move(query));
}

std::vector<Voter> voters_of(const MemberQueries& members, const std::optional<tls::LeafCertificate>& leaf) {
    const auto& ensemble = members.in_force();
    if (!ensemble) return {Voter{}};
    std::vector<Voter> voters;
    for (const auto& [id, line] : ensemble->servers)
        if (ensemble->membership.votes(id)) voters.push_back({id, line.host, leaf && leaf->is_for(line.host)});
    return voters;
}

/// Goes through all pages. A member that fails once is not asked again.
asio::awaitable<std::vector<Listed>> checked_selection(Services& services, const znode::CredentialTable& table,
                                                       const Revocation& wanted, const std::vector<Voter>& voters) {
    std::vector<Listed> concerned;
    auto servers = services.members.select("all");
    Gathered<MemberReport> reports;
    ReportRequest request{.uses_max = kPageMax};
    do {
        reports = co_await reports_of(services.members, servers, request);
        std::erase_if(servers, [&](ServerId server) { return reports.missing.contains(server); });
        auto page = page_of(table, reports.answers, request.from, kPageMax);
        for (auto& listed : page.listed)
            if (wanted.concerns(listed.credential)) concerned.push_back(std::move(listed));
        request.from = std::move(page.next);
    } while (!request.from.empty());
    const auto granted = co_await granted_subjects(services.queries);
    auto selected = select(wanted, std::move(concerned), granted);
    require_no_voter(selected, voters, reports.answers);
    co_return selected;
}

/// Returns the members that have not applied the transaction in time.
asio::awaitable<MissingMembers> await_members(Services& services, Zxid zxid) {
    using Clock = std::chrono::steady_clock;
    constexpr Millis kPause{50}, kAnswerMin{500};
    const auto deadline = Clock::now() + kConfirmationMax;
    asio::steady_timer timer(services.io);
    for (auto awaited = services.members.select("all");;) {
        const auto left = std::chrono::ceil<Millis>(deadline - Clock::now());
        auto asking = reports_of(services.members, awaited, {}, std::max(left, kAnswerMin));
        auto reports = co_await std::move(asking);
        for (const auto& [server, report] : reports.answers)
            if (report.zxid_applied < zxid) reports.missing[server] = "it lags, or has lost its leader";
        std::erase_if(awaited, [&](ServerId server) { return !reports.missing.contains(server); });
        if (awaited.empty() || Clock::now() >= deadline) co_return std::move(reports.missing);
        timer.expires_after(kPause);
        co_await timer.async_wait(asio::use_awaitable);
    }
}

/// The result has "error" and "missing" unless every member has confirmed it.
asio::awaitable<Json> confirmed_revocation(Services& services, std::vector<Listed> selected) {
    const auto table = co_await current_table(services);
    Json result{{"revoked", Json::array()}};
    Zxid last;
    std::string last_id;  // revoking the name again would also hit a successor
    for (const auto& listed : selected) {
        const auto* record = table.find(listed.credential.fingerprint);
        auto revoked = listed;
        if (record) revoked.credential = *record;
        revoked.is_stored = revoked.is_revoked = true;
        revoked.connections = 0;
        auto& shown = result["revoked"].emplace_back(json_of(revoked, server::wall_now()));
        shown["changed"] = revoked.credential != listed.credential;
        shown["seen"] = listed.is_stored || listed.last_used || !listed.configured_at.empty();
        if (!record || record->changed_at < last) continue;
        last = record->changed_at;
        last_id = id_of(*record);
    }
    const auto missing = co_await await_members(services, last);
    if (missing.empty()) co_return result;
    result["missing"] = json_of_missing(missing);
    std::vector<std::string> reasons;
    reasons.reserve(missing.size());
    for (const auto& [server, why] : missing)
        reasons.push_back(fmt::format("server {} ({})", std::to_underlying(server), why));
    result["error"] = {
        {"code", kRefusalCodes.at(std::to_underlying(Refusal::Kind::kNotEnforced))},
        {"message", fmt::format("the revocation is stored, but may not be in force at {}. To check again, revoke {}",
                                fmt::join(reasons, ", "), last_id)}};
    co_return result;
}

asio::awaitable<Json> revoke(Services& services, const Call& call, Revocation wanted,
                             std::optional<tls::LeafCertificate> leaf) {
    if (leaf) wanted.certificate = server::presented_certificate(leaf->facts);
    const auto writer = co_await services.sessions.shared_only(call);
    co_await services.members.update_members();
    const auto voters = voters_of(services.members, leaf);
    for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
        const auto table = co_await current_table(services);
        auto selected = co_await checked_selection(services, table, wanted, voters);
        const auto records = revoked_records(wanted, selected, server::wall_now());
        bool stored = true;
        for (std::span rest = records; stored && !rest.empty();) {
            const auto part = rest.first(std::min(rest.size(), kRecordsPerMulti));
            auto storing = store(services, *writer, table, part, {});
            stored = co_await std::move(storing);
            rest = rest.subspan(part.size());
        }
        if (!stored) continue;
        auto confirming = confirmed_revocation(services, std::move(selected));
        co_return co_await std::move(confirming);
    }
    throw not_stored();
}

asio::awaitable<Json> post_revocation(Services& services, Call call) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto name = body.text("name");
    const auto pem = body.text("certificate");
    const auto* hashes = body.find("token_sha256");
    Revocation wanted{.name = name.value_or(""), .unseen = body.flag("unseen").value_or(false)};
    body.finish();
    if (std::ranges::count(std::array{name.has_value(), pem.has_value(), hashes != nullptr}, true) != 1)
        throw BadRequest{"give one of name, certificate and token_sha256"};
    for (const auto& hash : hashes ? *hashes : nlohmann::json()) {
        if (!hash.is_string() || !znode::is_fingerprint(hash.get<std::string>()))
            throw BadRequest{"token_sha256 must be an array of hashes, each of 64 hexadecimal digits in lower case"};
        wanted.tokens.insert(hash.get<std::string>());
    }
    auto task = revoke(services, call, std::move(wanted), pem ? std::optional(certificate_in(*pem)) : std::nullopt);
    co_return co_await std::move(task);
}

asio::awaitable<Json> delete_credential(Services& services, Call call) {
    Parameters(call.request).finish();
    if (!call.request.body.empty()) throw BadRequest{"a DELETE request cannot have a body"};
    auto task = revoke(services, call, {.name = call.rest}, std::nullopt);
    co_return co_await std::move(task);
}

// --- replies ---------------------------------------------------------------------------------------------------------

asio::awaitable<http::Response> reply_to(asio::awaitable<Json> task) {
    try {
        const auto result = co_await std::move(task);
        co_return json_text_reply(result.dump(-1, ' ', false, Json::error_handler_t::replace),
                                  result.contains("error") ? 409 : 200);
    } catch (const Refusal& refusal) {
        using enum Refusal::Kind;
        const auto kind = refusal.kind;
        const unsigned status = kind == kInvalid                        ? 400
                                : kind == kNotAllowed                   ? 403
                                : kind == kUnknown || kind == kNoTenant ? 404
                                                                        : 409;
        co_return error_reply(status, kRefusalCodes.at(std::to_underlying(kind)), refusal.message);
    } catch (const boost::system::system_error& failed) {
        co_return failure_reply(failed.code(), znode::kCredentialsPath);
    }
}

void add_routes(Router& router, Services& services) {
    services.members.serve<ReportRequest>([&services](ReportRequest request) {
        services.credentials.report_uses();
        return own_report(services.queries, std::move(request));
    });
    const auto route = [&services](const char* method, const char* path, auto task) {
        return Route{method, path, AccessRole::kOperator,
                     [&services, task](Call call) { return reply_to(task(services, std::move(call))); }};
    };
    const auto revoking = [](Route given) {
        given.may_revoke_caller = true;
        return given;
    };
    router.add_list(kScanWorkBytes, route("GET", "/api/v1/credentials", list_credentials));
    router.add(route("POST", "/api/v1/credentials", post_credential));
    router.add(revoking(route("DELETE", "/api/v1/credentials/*", delete_credential)));
    router.add(revoking(route("POST", "/api/v1/revocations", post_revocation)));
}

}  // namespace credential_routes
}  // namespace

void add_credential_routes(Router& router, Services& services) { credential_routes::add_routes(router, services); }

}  // namespace zabd::admin
