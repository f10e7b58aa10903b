// `tenant` and `can`. They use the client port. An operator who is no super user there goes through the HTTP endpoint,
// whose server then does the same with the operator's token.
#include "base/text.hpp"
#include "ops/tenants/changes.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/http_client.hpp"
#include "programs/zabctl/http_lists.hpp"
#include "programs/zabctl/input.hpp"
#include "programs/zabctl/member_clients.hpp"
#include "programs/zabctl/subtree_writes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
using ops::tenants::Refusal;

// --- the way to the server -------------------------------------------------------------------------------------------

/// With a client, requests go to the client port. Else they go to `http`.
struct TenantRoute {
    client::Client* client = nullptr;
    ops::tenants::Members members{};
    HttpEndpoint http{};
};

void throw_if_refusal(unsigned status, const std::string& text) {
    auto body = Json::parse(text, nullptr, false);
    const auto text_at = [&](const char* place) {
        const Json::json_pointer pointer(place);
        return body.contains(pointer) && body[pointer].is_string() ? body[pointer].get<std::string>() : "";
    };
    const auto& codes = ops::tenants::kRefusalCodes;
    if (const auto* code = std::ranges::find(codes, text_at("/error/code")); code != codes.end())
        throw Refusal{static_cast<Refusal::Kind>(code - codes.begin()), text_at("/error/message"), body};
    if (status == 404 || status == 405)
        throw Refusal{Refusal::Kind::kUnsupported, "this needs zabd 0.7.0 or later, and the server is older"};
}

asio::awaitable<TenantRoute> http_route(Context& context, std::string given) {
    TenantRoute route;
    route.http = co_await http_endpoint(context, given);
    route.http.on_refusal = throw_if_refusal;
    co_return route;
}

enum class Needs : std::uint8_t {
    kOwnView,
    kWidestView,  // an operator's, if zabctl has no identity of a team
    kOperator,
};

asio::awaitable<TenantRoute> route_for(Context& context, std::string given_http, Needs needs) {
    if (!given_http.empty()) co_return co_await http_route(context, given_http);
    TenantRoute direct;
    direct.client = co_await context.root_client();
    const auto ask = ops::tenants::asking(*direct.client);
    const wire::TenantQuestion who{};
    const auto hello = co_await ops::tenants::answer_of(ask, who);
    direct.members = members_of(context, *direct.client, hello.server);
    if (hello.server.is_operator || needs == Needs::kOwnView) co_return direct;

    const auto& settings = context.settings;
    const bool has_identity = !settings.identities.empty() || settings.sasl ||
                              (settings.token && settings.token->is_identity()) ||
                              (settings.tls && !settings.tls->certificate.empty());
    const bool has_login = settings.token || std::getenv(kUserVariable) != nullptr;
    const std::string advertised;
    const std::string first_page = "/api/v1/tenants?limit=1";
    if (needs == Needs::kOperator && (has_login || !has_identity || !hello.server.has_super_user))
        co_return co_await http_route(context, advertised);
    if (needs == Needs::kOperator || has_identity) co_return direct;
    try {
        auto route = co_await http_route(context, advertised);
        co_await http_get(route.http, first_page);
        co_return route;
    } catch (const Failure&) {
        if (has_login) throw;
    }
    co_return direct;
}

/// Names and identities are values of a path or a query, so their slashes are escaped too.
std::string url_value(std::string_view text) {
    std::string value;
    for (const char letter : url_escaped(text)) value += letter == '/' ? "%2F" : std::string(1, letter);
    return value;
}

Failure failure_for(const Refusal& refusal, std::string_view if_not_allowed = {}) {
    const auto with = [&](ExitCode code, std::string_view hint) {
        return Failure(code, hint.empty() ? refusal.message : fmt::format("{}: {}", refusal.message, hint));
    };
    switch (refusal.kind) {
        using enum Refusal::Kind;
        case kInvalid: return with(kUsage, "");
        case kNoIdentity:
            return with(kUsage, "name the team with --manage, --write or --read, such as --manage digest:USER:HASH");
        case kNotAllowed: return with(zabctl::kNotAllowed, if_not_allowed);
        case kNoTenant: return with(kNoNode, "");
        case kExists: return with(kNodeExists, "`tenant show` prints them, and `tenant change` changes them");
        case kNotEmpty: return with(zabctl::kNotEmpty, "add --delete-nodes, or --leave-open to keep them unprotected");
        case kUnconfirmed: return with(kFailed, "nothing was changed; add --yes to go on");
        case kUnsupported:
        case kIncomplete: break;
    }
    return with(kFailed, "");
}

// --- text ------------------------------------------------------------------------------------------------------------

std::string plain(const Json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

std::string amount_text(const Json& amount, bool in_bytes) {
    if (amount.is_null()) return "-";
    constexpr std::array kUnits{"KiB", "MiB", "GiB", "TiB"};
    auto scaled = amount.get<double>();
    if (!in_bytes || scaled < 1024) return amount.dump();
    std::size_t unit = 0;
    for (scaled /= 1024; scaled >= 1024 && unit + 1 < kUnits.size(); ++unit) scaled /= 1024;
    return fmt::format("{:.4g}{}", scaled, kUnits.at(unit));
}

struct UsageRow {
    const char* title;
    const char* used;   // the member of "usage", or of each in "members"
    const char* limit;  // the member of "limits"
    bool in_bytes = false;
};
constexpr std::array<UsageRow, 3> kTreeUsage{{{"nodes", "nodes", "quota_nodes"},
                                              {"bytes", "bytes", "quota_bytes", true},
                                              {"ephemerals", "ephemerals", "ephemerals"}}};
constexpr std::array<UsageRow, 4> kMemberUsage{{{"requests/s", "requests", "requests"},
                                                {"bytes/s", "bytes", "bytes", true},
                                                {"sessions", "sessions", "sessions"},
                                                {"watches", "watches", "watches"}}};

std::string tenants_table(const Json& tenants) {
    std::vector<std::vector<std::string>> rows{{"NAME", "SUBTREE", "NODES", "BYTES", "EPHEMERALS"}};
    for (const auto& tenant : tenants) {
        auto& row = rows.emplace_back(std::vector{plain(tenant.at("name")), plain(tenant.at("subtree"))});
        for (const auto& [title, used, limit, in_bytes] : kTreeUsage) {
            const auto& max = tenant.at("limits").at(limit);
            row.push_back(amount_text(tenant.at("usage").at(used), in_bytes) +
                          (max.is_null() ? "" : " of " + amount_text(max, in_bytes)));
        }
    }
    return table_text(std::move(rows));
}

std::string tenant_text(const Json& tenant) {
    std::vector<std::vector<std::string>> head{{"tenant", plain(tenant.at("name"))},
                                               {"subtree", plain(tenant.at("subtree"))}};
    if (!tenant.contains("grants")) head.push_back({"your grant", plain(tenant.at("access"))});
    for (const auto& grant : tenant.value("grants", Json::array()))
        head.push_back({plain(grant.at("level")), plain(grant.at("identity"))});

    const auto& limits = tenant.at("limits");
    std::vector<std::vector<std::string>> tree{{"IN THE SUBTREE", "LIMIT", "USED"}};
    for (const auto& [title, used, limit, in_bytes] : kTreeUsage)
        tree.push_back(
            {title, amount_text(limits.at(limit), in_bytes), amount_text(tenant.at("usage").at(used), in_bytes)});
    std::vector<std::vector<std::string>> members{{"AT EACH MEMBER", "LIMIT"}};
    for (const auto& member : tenant.at("members"))
        members.front().push_back(member.at("server") == 0 ? "USED" : "SERVER " + member.at("server").dump());
    for (const auto& [title, used, limit, in_bytes] : kMemberUsage) {
        auto& row = members.emplace_back(std::vector<std::string>{title, amount_text(limits.at(limit), in_bytes)});
        for (const auto& member : tenant.at("members")) row.push_back(amount_text(member.at(used), in_bytes));
    }
    return fmt::format("{}\n\n{}\n\n{}", table_text(head), table_text(tree), table_text(members));
}

std::string shut_out_table(Json clients) {
    for (auto& client : clients) {
        for (const std::string use : {"read", "written"})
            if (const auto ms = client.at(use + "_ms_ago"); ms.is_number())
                client[use] = fmt::format("{}{} s ago", client.at("certain") == true ? "" : "perhaps ",
                                          ms.get<std::int64_t>() / 1000);
        if (client.at("server") == 0) client.erase("server");
        if (client.at("session") == hex(SessionId::kNone)) client["session"] = "HTTP";
    }
    return json_table(clients, {{"server", "SERVER"},
                                {"session", "SESSION"},
                                {"address", "ADDRESS"},
                                {"identities", "IDENTITIES"},
                                {"keeps", "KEEPS"},
                                {"ephemerals", "EPHEMERALS"},
                                {"watches", "WATCHES"},
                                {"read", "READ"},
                                {"written", "WRITTEN"}});
}

void report_warnings(const Output& output, const Json& answer) {
    for (const auto& warning : answer.value("warnings", Json::array())) output.warning(plain(warning));
    report_missing(output, answer);
}

// --- tenant ----------------------------------------------------------------------------------------------------------

class TenantCommand : public Command {
    std::string action_ = "list";
    ops::tenants::Change change_;
    std::map<std::string, std::vector<std::string>> identities_;  // by the key in the record
    std::map<std::string, std::string> limits_;                   // the same
    std::string subtree_;
    bool deletes_nodes_ = false;
    bool leaves_open_ = false;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("action", action_, "list (the default), or show, add, change or remove NAME")
            ->type_name("{list,show,add,change,remove}")
            ->check(CLI::IsMember({"list", "show", "add", "change", "remove"}).description(""));
        app.add_option("name", change_.name, "Name of the tenant: letters, digits, - and _")->type_name("NAME");
        app.add_option("--subtree", subtree_, "add: the tenant's subtree (default: /NAME)")
            ->type_name(kPathType)
            ->check(not_empty());
        const auto identities = [&](const std::string& key, const std::string& help) {
            app.add_option("--" + key, identities_[key], help)->type_name("IDENTITY")->allow_extra_args(false);
        };
        identities("read",
                   "Let this identity read: x509:SUBJECT, sasl:USER, digest:USER:HASH, ip:NETWORK, "
                   "token:NAME, token:application, token:reader or world:anyone. Repeatable");
        identities("write", "Let it read and write");
        identities("manage",
                   "Let it also set ACLs, and see audit records and past states (default of add, without "
                   "--write or --manage: x509:CN=NAME)");
        identities("revoke", "change: remove the grant of this identity");
        const auto limit = [&](const std::string& key, const char* type, const std::string& help) {
            app.add_option("--" + key, limits_[key], help)->type_name(type);
        };
        limit("quota-nodes", "N", "Most nodes in the subtree. The value none removes any limit");
        limit("quota-bytes", "SIZE", "Most data in the subtree, such as 100MiB");
        limit("ephemerals", "N", "Most ephemeral nodes in the subtree");
        limit("requests", "N", "Most requests per second, at each member");
        limit("bytes", "SIZE", "Most bytes per second, at each member");
        limit("sessions", "N", "Most sessions that may write, at each member");
        limit("watches", "N", "Most watches in the subtree, at each member");
        app.add_flag("-y,--yes", change_.confirmed, "add, change: go on even if connected clients lose access");
        auto* deletes = app.add_flag("--delete-nodes", deletes_nodes_, "remove: delete the subtree too");
        app.add_flag("--leave-open", leaves_open_, "remove: keep the subtree, protected by its ACLs alone")
            ->excludes(deletes);
        http_option(app, http_);
    }

    asio::awaitable<void> run(Context& context) override {
        if (!subtree_.empty()) change_.fields.emplace_back("subtree", with_chroot(context, subtree_));
        for (const char* key : {"revoke", "read", "write", "manage"})
            for (const auto& identity : identities_[key]) change_.fields.emplace_back(key, identity);
        for (const auto& [key, amount] : limits_)
            if (!amount.empty()) change_.fields.emplace_back(key, amount);
        check_usage(context);
        const bool reads = action_ == "list" || action_ == "show";
        try {
            const auto route = co_await route_for(context, http_, reads ? Needs::kWidestView : Needs::kOperator);
            auto action = action_ == "list"     ? list(context, route)
                          : action_ == "show"   ? show(context, route)
                          : action_ == "remove" ? remove(context, route)
                                                : add_or_change(context, route);
            co_await std::move(action);
        } catch (const Refusal& refusal) {
            throw failure_for(refusal, reads ? "" : fmt::format("be the super user, or set {}", kTokenVariable));
        }
    }

    void check_usage(const Context& context) const {
        const bool sets = action_ == "add" || action_ == "change";
        if (action_ != "show" && change_.name.empty() != (action_ == "list"))
            throw Failure(kUsage, "usage: tenant list, or tenant show|add|change|remove NAME");
        if (!sets && (!change_.fields.empty() || change_.confirmed))
            throw Failure(kUsage, "grants, limits, --subtree and --yes are for tenant add and tenant change");
        if (action_ != "remove" && (deletes_nodes_ || leaves_open_))
            throw Failure(kUsage, "--delete-nodes and --leave-open are for tenant remove");
        if (action_ == "change" && change_.fields.empty())
            throw Failure(kUsage, "name a grant or a limit to change: see zabctl help tenant");
        if (action_ == "add" && subtree_.empty() && !context.chroot().empty())
            throw Failure(kUsage, fmt::format("/{} is outside the chroot {}: name the subtree with --subtree",
                                              change_.name, context.chroot()));
    }

    [[nodiscard]] std::string url() const { return "/api/v1/tenants/" + url_value(change_.name); }

    static asio::awaitable<Json> visible_tenants(const TenantRoute& route) {
        auto tenants = Json::array();
        for (Json next = ""; next.is_string();) {
            auto asked = route.client
                             ? ops::tenants::list(route.members.one)
                             : http_get(route.http, "/api/v1/tenants?limit=1000&cursor=" + url_value(plain(next)));
            auto page = co_await std::move(asked);
            for (auto& tenant : page.at("tenants")) tenants.push_back(std::move(tenant));
            next = page.at("next");
        }
        co_return tenants;
    }

    static asio::awaitable<void> list(Context& context, const TenantRoute& route) {
        const auto tenants = co_await visible_tenants(route);
        context.output.show(tenants, tenants.empty() ? "no tenants that you may see" : tenants_table(tenants));
    }

    asio::awaitable<void> show(Context& context, const TenantRoute& route) {
        if (change_.name.empty()) {
            const auto tenants = co_await visible_tenants(route);
            if (tenants.size() != 1)
                throw Failure(kUsage,
                              fmt::format("you may see {} tenants, so name one: tenant show NAME", tenants.size()));
            change_.name = plain(tenants.front().at("name"));
        }
        auto asked = route.client ? ops::tenants::show(route.members, change_.name) : http_get(route.http, url());
        const auto tenant = co_await std::move(asked);
        context.output.show(tenant, tenant_text(tenant));
        report_missing(context.output, tenant);
    }

    [[nodiscard]] asio::awaitable<Json> write(const TenantRoute& route) const {
        const bool adds = action_ == "add";
        if (route.client)
            return (adds ? ops::tenants::add : ops::tenants::change)(*route.client, route.members, change_);
        auto body = Json::object();
        for (auto [key, value] : change_.fields) {
            if (identities_.contains(key)) {
                body[key].push_back(value);
            } else if (key == "subtree") {
                body[key] = value;
            } else {
                std::ranges::replace(key, '-', '_');
                body["limits"][key] = value;
            }
        }
        auto http = route.http;
        http.method = adds ? "PUT" : "POST";
        http.json_body = body.dump();
        return http_get(std::move(http), url() + (change_.confirmed ? "?confirm=true" : ""));
    }

    asio::awaitable<void> add_or_change(Context& context, const TenantRoute& route) {
        const auto& output = context.output;
        Json result;
        std::optional<Refusal> unconfirmed;
        try {
            result = co_await write(route);
        } catch (const Refusal& refusal) {
            if (refusal.kind != Refusal::Kind::kUnconfirmed) throw;
            unconfirmed = refusal;
        }
        if (unconfirmed) {
            const auto& clients = unconfirmed->details.at("clients");
            if (output.json() || !clients.empty()) {
                Json listed{{"clients", clients}, {"missing", unconfirmed->details.value("missing", Json::array())}};
                output.show(listed, shut_out_table(clients));
            }
            report_warnings(output, unconfirmed->details);
            if (::isatty(STDIN_FILENO) == 0 || output.json()) throw *std::move(unconfirmed);
            output.message(unconfirmed->message + ". Type yes to go on:");
            co_await require_yes(context.executor());
            change_.confirmed = true;
            result = co_await write(route);
        }
        show_written(result, output);
        if (!unconfirmed) report_warnings(output, result);
    }

    void show_written(const Json& tenant, const Output& output) const {
        const auto* verb = tenant.at("changed") == false ? "unchanged:" : action_ == "add" ? "added" : "changed";
        auto text = fmt::format("{} the tenant {}, with the subtree {}", verb, change_.name,
                                one_line(plain(tenant.at("subtree"))));
        std::map<std::string, std::vector<std::string>> holders;  // by level
        for (const auto& grant : tenant.at("grants"))
            holders[plain(grant.at("level"))].push_back(one_line(plain(grant.at("identity"))));
        text += holders.contains("manage") ? fmt::format("\nIt is managed by {}", fmt::join(holders["manage"], " and "))
                : holders.contains("write") ? "\nNobody but operators manages it"
                                            : "\nNobody but operators manages it, or may write in it";
        const auto is_usual = [&](const Json& grant) { return grant.at("identity") == "x509:CN=" + change_.name; };
        if (const auto& grants = tenant.at("grants");
            action_ == "add" && std::any_of(grants.begin(), grants.end(), is_usual))
            text += fmt::format(
                "\nThe team needs a certificate for CN={0}. If `zabd init` has made this ensemble, "
                "`zabd init --client {0}` writes it",
                change_.name);
        output.show(tenant, text);
    }

    asio::awaitable<void> remove(Context& context, const TenantRoute& route) const {
        using enum ops::tenants::Nodes;
        Progress progress(context.output, "");
        auto http = route.http;
        http.method = "DELETE";
        const auto nodes = deletes_nodes_ ? kDelete : leaves_open_ ? kLeaveOpen : kRefuse;
        const auto* query = deletes_nodes_ ? "?nodes=delete" : leaves_open_ ? "?nodes=leave-open" : "";
        auto asked = route.client ? ops::tenants::remove(*route.client, route.members, change_.name, nodes,
                                                         bounds_of(context), shown_in(progress))
                                  : http_get(http, url() + query);
        const auto result = co_await std::move(asked);
        progress.pause();
        const auto subtree = one_line(plain(result.at("subtree")));
        context.output.show(result, fmt::format("removed the tenant {}{}", change_.name,
                                                result.at("left_open") == true ? "; only its ACLs protect " + subtree
                                                : result.at("deleted") == 0    ? ""
                                                                               : ", and deleted " + subtree));
    }
};

// --- can -------------------------------------------------------------------------------------------------------------

class Can : public Command {
    ops::tenants::AccessQuestion question_;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("operation", question_.operation,
                       "read, write (set the data), create, delete, or admin (setAcl), also called manage")
            ->type_name("{read,write,create,delete,admin}")
            ->check(CLI::IsMember({"read", "write", "create", "delete", "admin", "manage"}).description(""))
            ->required();
        path_argument(app, question_.path);
        app.add_option("--as", question_.identities,
                       "Ask about a client with this identity, not about yourself: x509:SUBJECT, sasl:USER, "
                       "digest:USER, ip:ADDRESS, token:ROLE or world:anyone. Repeatable")
            ->type_name("IDENTITY")
            ->allow_extra_args(false);
        http_option(app, http_);
    }

    [[nodiscard]] std::string url() const {
        auto url = fmt::format("/api/v1/can?operation={}&path={}", question_.operation, url_escaped(question_.path));
        for (const auto& identity : question_.identities) url += "&as=" + url_value(identity);
        return url;
    }

    asio::awaitable<void> run(Context& context) override {
        require_valid_path(question_.path);
        if (question_.operation == "manage") question_.operation = "admin";
        const auto path = std::exchange(question_.path, with_chroot(context, question_.path));
        try {
            const auto needs = question_.identities.empty() ? Needs::kOwnView : Needs::kWidestView;
            const auto route = co_await route_for(context, http_, needs);
            auto asked = route.client ? ops::tenants::can(route.members.one, question_) : http_get(route.http, url());
            auto answer = co_await std::move(asked);
            answer["path"] = path;
            const bool allowed = answer.at("allowed") == true;
            context.output.show(answer, (allowed ? "yes: " : "no: ") + one_line(plain(answer.at("rule"))));
            if (!allowed) context.exit_code = kNotAllowed;
        } catch (const Refusal& refusal) {
            // Its exit code must not look like the answer no.
            throw refusal.kind == Refusal::Kind::kNotAllowed ? Failure(kFailed, refusal.message) : failure_for(refusal);
        }
    }
};

}  // namespace

CommandEntry tenant_command() {
    return entry<TenantCommand>("tenant",
                                "Lists, shows, adds, changes or removes the teams that share a zabd ensemble");
}

CommandEntry can_command() {
    return entry<Can>("can", "Says whether an operation on a path is allowed, and which rule decides");
}

}  // namespace zabd::zabctl
