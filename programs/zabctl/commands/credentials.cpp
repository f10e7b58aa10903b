// `credential`: calls the routes of admin/api/credentials.cpp. Of a file, it sends only the hash of a token, or the
// certificate without its key.
#include "base/text.hpp"
#include "base/token_text.hpp"
#include "net/tls/leaf_certificate.hpp"
#include "ops/credentials/plans.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/http_client.hpp"
#include "programs/zabctl/input.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <sstream>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

/// The server first asks the members, and after a revocation waits for them.
constexpr std::chrono::seconds kMembersWaitMax{10};

std::string field_text(const Json& object, const char* name) {
    const auto& value = object.at(name);
    return value.is_string() ? value.get<std::string>() : value.is_null() ? "" : value.dump();
}

std::string minute_text(const Json& ms) { return clock_text(ms.get<std::int64_t>()).substr(0, 16); }

std::string expiry_text(const Json& one) {
    if (!one.at("expires_ms").is_null()) return minute_text(one.at("expires_ms"));
    return field_text(one, "kind").ends_with("token") ? "never" : "-";
}

std::string access_text(const Json& one) {
    if (!one.at("tenant").is_null()) return "tenant " + field_text(one, "tenant");
    return one.at("role").is_null() ? "-" : field_text(one, "role");
}

std::string holder_text(const Json& one) {
    if (!one.at("name").is_null()) return field_text(one, "name");
    std::string servers;
    for (const auto& server : one.at("servers"))
        if (server != 0) servers += (servers.empty() ? "" : ",") + server.dump();
    return servers.empty() ? "-" : "(server " + servers + ")";
}

/// Members remember uses only since their start.
std::string last_use_text(const Json& one, const Json& known_since) {
    if (one.at("connections") != 0) return "now (" + one.at("connections").dump() + " connected)";
    if (!one.at("last_used_ms").is_null()) return minute_text(one.at("last_used_ms"));
    if (one.at("kind") == "subject") return "-";
    const bool is_known = one.at("kind") == "token" && known_since.is_number() && one.at("issued_ms") >= known_since;
    return is_known ? "never" : "unknown";
}

std::string revoked_text(const Json& revoked) {
    std::string text;
    for (const auto& one : revoked) {
        const auto what = one.at("kind") == "subject" ? "all certificates of " + holder_text(one) + " so far"
                                                      : fmt::format("{} {} {}", field_text(one, "kind"),
                                                                    field_text(one, "id"), holder_text(one));
        text += fmt::format("{} {}\n", one.at("changed") == true ? "revoked" : "already revoked:", one_line(what));
    }
    return text;
}

std::string certificate_in_file(const std::string& file) {
    const auto leaf = tls::LeafCertificate::parse(read_file(file));
    if (!leaf) throw Failure(kUsage, file + " " + leaf.error().where);
    return leaf->pem;
}

Json token_hashes_in_file(const std::string& file) {
    auto hashes = Json::array();
    std::istringstream text(read_lines(file));
    for (std::string token; text >> token;) hashes.push_back(znode::fingerprint_of(token));
    if (hashes.empty() || hashes.size() > 2) throw Failure(kUsage, file + " is not a file with one or two tokens");
    return hashes;
}

class CredentialCommand : public Command {
    std::string action_ = "list";
    std::string name_;
    std::map<std::string, std::string> of_token_;  // by the member of the request
    std::string certificate_file_;
    std::string token_file_;
    bool unseen_ = false;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("action", action_, "list (the default), issue NAME, revoke NAME, or add")
            ->type_name("{list,issue,revoke,add}")
            ->check(CLI::IsMember({"list", "issue", "revoke", "add"}).description(""));
        app.add_option("name", name_,
                       "issue: the holder, whose identity is token:NAME. revoke: a name, subject or id of the list")
            ->type_name("NAME");
        auto* role = app.add_option("--role", of_token_["role"], "issue: application (the default), reader or operator")
                         ->type_name("ROLE");
        app.add_option("--tenant", of_token_["tenant"], "issue: let it read and write in this tenant")
            ->type_name("NAME")
            ->excludes(role);
        app.add_option("--expires", of_token_["expires"],
                       "issue: after this time, such as 12h, or never (default: 365d)")
            ->type_name("DURATION");
        auto* certificate =
            app.add_option("--certificate", certificate_file_,
                           "revoke: the key of this certificate. add: list it, and warn before it expires")
                ->type_name("FILE");
        app.add_option("--token-file", token_file_, "revoke: the tokens in this file; - is standard input")
            ->type_name("FILE")
            ->excludes(certificate);
        app.add_flag("--unseen", unseen_, "revoke: accept a subject or a token that no member knows");
        http_option(app, http_);
    }

    void check_usage() const {
        if (!token_file_.empty() && (action_ != "revoke" || !name_.empty()))
            throw Failure(
                kUsage,
                "here, --token-file names tokens to revoke. To authenticate with it, put it before the command");
        const auto sources = std::ranges::count_if(std::array{&name_, &certificate_file_, &token_file_},
                                                   [](const auto* given) { return !given->empty(); });
        const bool is_complete = action_ == "list" ? sources == 0
                                                   : sources == 1 && (action_ != "issue" || !name_.empty()) &&
                                                         (action_ != "add" || !certificate_file_.empty());
        if (!is_complete || (action_ != "issue" && !of_token_.empty()) || (action_ != "revoke" && unseen_))
            throw Failure(kUsage,
                          "usage: credential list | issue NAME [--role ROLE | --tenant NAME] [--expires DURATION] | "
                          "revoke NAME|ID|--certificate FILE|--token-file FILE | add --certificate FILE");
        if (has_token(name_) || has_token(token_file_))
            throw Failure(kUsage,
                          "that is a token, and other users can read a command line. To revoke it, put it into a file "
                          "and use --token-file FILE");
    }

    [[nodiscard]] Json request() const {
        Json body = of_token_;
        if (!name_.empty()) body["name"] = name_;
        if (!certificate_file_.empty()) body["certificate"] = certificate_in_file(certificate_file_);
        if (!token_file_.empty()) body["token_sha256"] = token_hashes_in_file(token_file_);
        if (unseen_) body["unseen"] = true;
        return body;
    }

    asio::awaitable<void> run(Context& context) override {
        std::erase_if(of_token_, [](const auto& option) { return option.second.empty(); });
        check_usage();
        const auto body = request();
        auto http = co_await http_endpoint(context, http_);
        http.timeout += kMembersWaitMax;
        http.on_refusal = [&context](unsigned status, const std::string& text) { fail(context.output, status, text); };
        if (action_ != "list") {
            http.method = "POST";
            http.json_body = body.dump(-1, ' ', false, Json::error_handler_t::replace);
        }
        auto action = action_ == "list"     ? list(context.output, http)
                      : action_ == "revoke" ? revoke(context.output, http)
                                            : issue_or_add(context.output, http);
        co_await std::move(action);
    }

    /// Returns if the error is not one of these routes.
    static void fail(const Output& output, unsigned status, const std::string& text) {
        using enum ops::credentials::Refusal::Kind;
        const auto body = Json::parse(text, nullptr, false);
        const auto error = body.is_object() ? body.value("error", Json()) : Json();
        const auto& codes = ops::credentials::kRefusalCodes;
        const auto* code = std::ranges::find(codes, error.is_object() ? error.value("code", "") : "");
        if (code == codes.end() && (status == 404 || status == 405))
            throw Failure(kFailed, "this needs zabd 0.7.0 or later, and the server is older");
        if (code == codes.end()) return;
        const auto kind = static_cast<ops::credentials::Refusal::Kind>(code - codes.begin());
        if (kind == kNotEnforced) output.show(body, trimmed(revoked_text(body.at("revoked")), "\n"));
        throw Failure(kind == kInvalid || kind == kAmbiguous  ? kUsage
                      : kind == kNotAllowed                   ? zabctl::kNotAllowed
                      : kind == kUnknown || kind == kNoTenant ? kNoNode
                                                              : kFailed,
                      error.value("message", ""));
    }

    static void warn_of_missing(const Output& output, const Json& missing, std::string_view effect) {
        for (const auto& member : missing)
            output.warning(
                fmt::format("server {} {}: {}", field_text(member, "server"), effect, field_text(member, "reason")));
    }

    static asio::awaitable<void> list(const Output& output, const HttpEndpoint& http) {
        std::vector<Json> all;
        Json page{{"next", ""}}, missing = Json::array(), known_since;
        while (page.at("next").is_string()) {
            auto asked =
                http_get(http, "/api/v1/credentials?limit=1000&cursor=" + url_escaped(field_text(page, "next")));
            page = co_await std::move(asked);
            for (auto& one : page.at("credentials")) all.push_back(std::move(one));
            if (missing.empty()) missing = page.at("missing");
            known_since = missing.empty() ? page.at("uses_known_since_ms") : Json();
        }
        std::ranges::stable_sort(all, {},
                                 [](const Json& one) { return std::tie(one.at("name"), one.at("issued_ms")); });
        std::vector<std::vector<std::string>> rows{{"ID", "NAME", "KIND", "ACCESS", "STATE", "EXPIRES", "LAST USED"}};
        for (const auto& one : all)
            rows.push_back({field_text(one, "id"), holder_text(one), field_text(one, "kind"), access_text(one),
                            field_text(one, "state"), expiry_text(one), last_use_text(one, known_since)});
        const Json result{{"credentials", all}, {"uses_known_since_ms", known_since}, {"missing", missing}};
        output.show(result, table_text(std::move(rows)));
        warn_of_missing(output, missing, "has not reported its files and uses");
    }

    [[nodiscard]] asio::awaitable<void> issue_or_add(const Output& output, const HttpEndpoint& http) const {
        auto asked = http_get(http, "/api/v1/credentials");
        const auto made = co_await std::move(asked);
        const auto id = field_text(made, "id");
        if (action_ == "add") {
            output.show(made, fmt::format("added certificate {} {}, which expires {}", id, one_line(holder_text(made)),
                                          expiry_text(made)));
            co_return;
        }
        output.show(made, field_text(made, "token"));
        if (std::ferror(stdout) != 0)
            throw Failure(kFailed, "the token could not be written, and is lost. Run: zabctl credential revoke " + id);
        if (!output.json())
            output.message(fmt::format("issued token {} for token:{} ({}). It expires {}, and is shown only this once",
                                       id, name_, access_text(made), expiry_text(made)));
        warn_of_missing(output, made.at("missing"), "may not accept it");
    }

    static asio::awaitable<void> revoke(const Output& output, const HttpEndpoint& http) {
        auto asked = http_get(http, "/api/v1/revocations");
        const auto result = co_await std::move(asked);
        const auto& revoked = result.at("revoked");
        output.show(result, fmt::format("{}every member refuses {}", revoked_text(revoked),
                                        revoked.size() == 1 ? "it" : fmt::format("all {}", revoked.size())));
        if (std::none_of(revoked.begin(), revoked.end(), [](const Json& one) { return one.at("seen") == true; }))
            output.warning("no member has seen it in use since its start. Check that it is the one that you mean");
    }
};

}  // namespace

CommandEntry credential_command() {
    return entry<CredentialCommand>("credential",
                                    "Issues tokens, lists who has access, or revokes a token or certificate");
}

}  // namespace zabd::zabctl
