#include "admin/auth/access.hpp"

#include "admin/auth/local_token.hpp"
#include "admin/reply.hpp"
#include "base/base64.hpp"
#include "base/host_port.hpp"
#include "base/text.hpp"
#include "config/key_values.hpp"
#include "znode/acl_rules.hpp"

#include <boost/asio/ip/address.hpp>
#include <fmt/format.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <bit>
#include <utility>

namespace zabd::admin {
namespace {

/// Some proxies add the port: "10.0.0.7:4711", "[fd00::7]:4711".
std::optional<std::string> forwarded_address(std::string_view entry) {
    namespace ip = boost::asio::ip;
    if (entry.contains("]:") || std::ranges::count(entry, ':') == 1) entry = entry.substr(0, entry.rfind(':'));
    boost::system::error_code error;
    const auto address = ip::make_address(std::string(trimmed(entry.substr(0, entry.find('%')), "[]")), error);
    if (error) return std::nullopt;
    const bool mapped = address.is_v6() && address.to_v6().is_v4_mapped();
    return mapped ? ip::make_address_v4(ip::v4_mapped, address.to_v6()).to_string() : address.to_string();
}

constexpr std::chrono::milliseconds kFirstDelay{50};
constexpr unsigned kDoublingsMax = 6;

/// The time does not depend on where they differ. An empty `secret` is not configured and matches nothing.
bool same_secret(std::string_view secret, std::string_view offered) {
    const bool same_size = !secret.empty() && secret.size() == offered.size();
    return ::CRYPTO_memcmp((same_size ? secret : offered).data(), offered.data(), offered.size()) == 0 && same_size;
}

/// Compares with all secrets, so that the time does not show which one matched.
bool among(const std::vector<std::string>& secrets, std::string_view offered) {
    bool found = false;
    for (const auto& secret : secrets) found |= same_secret(secret, offered);
    return found;
}

struct Authority {
    std::string_view host;  // without brackets
    bool valid = false;
};

/// host, host:port, [v6] or [v6]:port.
Authority authority_of(std::string_view text) {
    std::string_view host, rest;
    if (text.starts_with('[')) {
        const auto end = text.find(']');
        if (end == text.npos) return {};
        host = text.substr(1, end - 1);
        rest = text.substr(end + 1);
    } else {
        host = text.substr(0, text.find(':'));
        rest = text.substr(host.size());
    }
    const bool port = rest.empty() || (rest.starts_with(':') && rest.find_first_not_of("0123456789", 1) == rest.npos);
    if (host.ends_with('.')) host.remove_suffix(1);
    return {.host = host, .valid = port && !host.empty()};
}

bool is_own_origin(std::string_view origin, const http::Request& request) {
    const auto host = request.header("host");
    if (origin.starts_with("https://")) return equal_but_for_case(origin.substr(8), host);
    // If this server uses TLS, a page that was loaded over plain HTTP is not trusted: an attacker in the network may
    // have sent it.
    return !request.tls && origin.starts_with("http://") && equal_but_for_case(origin.substr(7), host);
}

bool is_json(std::string_view content_type) {
    return equal_but_for_case("application/json", trimmed(content_type.substr(0, content_type.find(';'))));
}

bool is_read(const http::Request& request) { return request.method == "GET" || request.method == "HEAD"; }

bool has_script_header(const http::Request& request) { return request.header("x-zabd-request") == "1"; }

Refused refused(unsigned status, std::string_view code, std::string_view message) {
    return {.response = error_reply(status, code, message)};
}

Refused unauthorized(std::string_view why, std::string_view hint = {}) {
    auto refusal = refused(401, "Unauthorized", fmt::format("{}{}{}", why, hint.empty() ? "" : ". ", hint));
    refusal.response.headers.emplace_back("WWW-Authenticate", "Basic realm=\"zabd\", charset=\"UTF-8\"");
    return refusal;
}

Caller named(AccessRole role, std::string user) {
    Caller caller;
    caller.role = role;
    caller.user = std::move(user);
    return caller;
}

Caller token_holder(AccessRole role) {
    const std::string name(name_of(role));
    auto caller = named(role, "token:" + name);
    caller.identities.push_back({"token", name});
    return caller;
}

/// Refuses writes without the headers that protect against requests of other sites.
std::optional<Refused> check_write(const http::Request& request, bool accepts_file) {
    // ZooKeeper's users upload files this way. No HTML form has this type, so a cross-site page needs a preflight.
    if (accepts_file && equal_but_for_case("application/octet-stream", request.header("content-type")))
        return std::nullopt;
    if (!has_script_header(request)) {
        return refused(403, "Forbidden", "requests other than GET need the header X-Zabd-Request: 1");
    }
    // Some clients send chunks even if they have no body.
    const bool has_body = request.body_bytes != 0 || (request.chunked && request.headers.contains("content-type"));
    if (has_body && !is_json(request.header("content-type"))) {
        return refused(415, "UnsupportedMediaType",
                       "a request with a body needs the header Content-Type: application/json");
    }
    return std::nullopt;
}

/// If credentials are listed for several roles, the last of these counts.
constexpr std::pair<AccessRole, config::RoleCredentials config::AdminConfig::*> kGrantedRoles[] = {
    {AccessRole::kReader, &config::AdminConfig::readers},
    {AccessRole::kApplication, &config::AdminConfig::applications},
    {AccessRole::kOperator, &config::AdminConfig::operators},
};

Caller certificate_holder(const config::AdminConfig& config, const std::vector<std::string>& subjects) {
    auto caller = named(AccessRole::kReader, "x509:" + subjects.front());
    for (const auto& [role, credentials] : kGrantedRoles)
        if (std::ranges::find_first_of(subjects, (config.*credentials).certificates) != subjects.end())
            caller.role = role;
    return caller;
}

/// A server has no credentials at all only if it could not write its token.
Refused without_credentials() {
    return refused(403, "Forbidden",
                   "this needs credentials, but none are configured, and the server could not write a token of its "
                   "own: see its log, or set zabd.admin.operatorToken, and restart it");
}

}  // namespace

Networks::Networks(const std::vector<std::string>& networks) {
    for (const auto& network : networks) entries_.push_back({wire::kRead, {"ip", network}});
}

bool Networks::contains(const std::string& address) const {
    const wire::Id identity{"ip", address};
    return !entries_.empty() && znode::allowed(entries_, wire::kRead, {&identity, 1});
}

std::optional<std::string> TrustedProxies::caller_address(std::string peer, std::string_view forwarded_for) const {
    for (auto entries = config::comma_list(forwarded_for); !entries.empty() && networks_.contains(peer);
         entries.pop_back()) {
        auto earlier = forwarded_address(entries.back());
        if (!earlier) return std::nullopt;
        peer = std::move(*earlier);
    }
    return peer;
}

void Access::update_config(const config::Config& config) {
    clients_must_authenticate_ = config.requires_authentication();
    for (const auto& [role, credentials] : kGrantedRoles)
        (config_.*credentials).tokens = (config.admin.*credentials).tokens;
}

Access::Access(const config::Config& config, Port port)
    : config_(config.admin),
      port_(port),
      monitors_(config.admin.monitors),
      anonymous_readers_(config.admin.anonymous_readers),
      token_hint_(token_hint(config)),
      proxies_(config.admin.trusted_proxies),
      super_digest_(config.core.authentication.super_digest),
      super_certificate_(config.core.authentication.super_certificate),
      digest_algorithm_(config.core.authentication.digest_algorithm),
      digest_identities_(config.core.authentication.digest_enabled),
      metrics_are_open_(!config.admin.metrics_need_credentials()),
      login_limit_(config.core.authentication.failed_logins_max) {
    // The configuration parser does this already; a Config that a test builds by hand may lack it.
    if (!super_digest_.empty() && std::ranges::count(config_.operators.users, super_digest_) == 0)
        config_.operators.users.push_back(super_digest_);
    update_config(config);
    if (!config.ensemble) return;
    const auto& own = config.ensemble->own();
    for (const auto& address : own.addresses()) config_.hosts.push_back(address.host);
    for (const auto& client : {own.for_clients(), own.for_secure_clients()})
        if (client) config_.hosts.push_back(client->host);
}

bool Access::is_own_host(std::string_view text) const {
    const auto [host, valid] = authority_of(text);
    if (!valid) return false;
    if (is_loopback(host)) return true;
    const bool all = config_.address.empty() || config_.address == "0.0.0.0" || config_.address == "::";
    if (all ? is_ip_address(host) : is_same_host(host, config_.address)) return true;
    return std::ranges::any_of(config_.hosts, [&, name = host](const std::string& ours) {
        const auto bare = authority_of(ours);
        return is_same_host(bare.valid ? bare.host : std::string_view{ours}, name);
    });
}

std::optional<Refused> Access::check_site(const http::Request& request, bool is_public) const {
    // Only HTTP/1.0 may lack the header, and no browser does.
    // At the teams' port, TLS has checked the name already.
    if (port_ == Port::kEndpoint && request.headers.contains("host") && !is_own_host(request.header("host"))) {
        return refused(421, "Misdirected",
                       "the Host header does not name this server: add the name to zabd.admin.hosts");
    }
    const auto origin = request.header("origin");
    if (!origin.empty() && !is_public && !has_script_header(request) && !is_own_origin(origin, request)) {
        return refused(403, "Forbidden", "the request comes from a page of another origin");
    }
    const auto site = request.header("sec-fetch-site");
    if (!is_read(request) && !site.empty() && site != "same-origin" && site != "none") {
        return refused(403, "Forbidden", "the request comes from a page of another site");
    }
    return std::nullopt;
}

bool Access::depends_on_tenants(const http::Request& request) const {
    if (port_ == Port::kTeams || request.certificate.empty() || !request.header("authorization").empty()) return false;
    return certificate_holder(config_, request.certificate).role == AccessRole::kReader;
}

std::variant<Caller, Refused> Access::caller_of(const http::Request& request, RolesNeeded needs, Instant now,
                                                bool accepts_file, bool of_team) {
    if (needs.least == AccessRole::kNobody) return named(AccessRole::kNobody, "anonymous");
    auto caller = named(AccessRole::kNobody, "anonymous");
    const bool authorizes = !request.header("authorization").empty();
    if (port_ == Port::kTeams && (authorizes || request.certificate.empty()))
        return refused(403, "Forbidden", "this port takes only client certificates, and no tokens or passwords");
    if (port_ == Port::kTeams || (of_team && depends_on_tenants(request))) {
        caller = named(AccessRole::kApplication, "x509:" + request.certificate.front());
    } else if (authorizes && config_.has_credentials()) {
        auto outcome = log_in(request, now);
        if (std::holds_alternative<Refused>(outcome)) return outcome;
        caller = std::get<Caller>(std::move(outcome));
    } else if (!authorizes && !request.certificate.empty()) {
        caller = certificate_holder(config_, request.certificate);
    } else {
        caller.role = anonymous_role(request.remote_address);
        if (!needs.admits(caller.role))
            return config_.has_credentials() ? unauthorized("this needs credentials", token_hint_)
                                             : without_credentials();
    }
    if (!needs.admits(caller.role))
        return refused(403, "Forbidden",
                       fmt::format("this needs the role {}{}; the caller has the role {}",
                                   name_of(std::max(needs.least, AccessRole::kReader)),
                                   needs.or_application ? " or application" : "", name_of(caller.role)));
    if (!is_read(request)) {
        if (auto refusal = check_write(request, accepts_file)) return std::move(*refusal);
    }
    add_connection_identities(caller, request);
    return caller;
}

/// Loopback alone proves nothing: a proxy or a tunnel connects from there too.
AccessRole Access::anonymous_role(const std::string& address) const {
    if (anonymous_readers_.contains(address))
        return clients_must_authenticate_ ? AccessRole::kMonitor : AccessRole::kReader;
    return metrics_are_open_ || monitors_.contains(address) ? AccessRole::kMonitor : AccessRole::kNobody;
}

std::variant<Caller, Refused> Access::log_in(const http::Request& request, Instant now) {
    const auto authorization = request.header("authorization");
    const bool password = !equal_but_for_case("bearer ", authorization.substr(0, 7));  // tokens are too long to guess
    if (password && login_limit_.reached(request.remote_address, now))
        return unauthorized("too many wrong passwords from this address: try again in a minute");
    if (auto known = authenticated(authorization)) {
        failures_.erase(request.remote_address);
        return std::move(*known);
    }
    if (password) login_limit_.failed(request.remote_address, now);
    auto refusal = unauthorized("wrong credentials", token_hint_);
    refusal.delay = delay_after_failure(request.remote_address, now);
    return refusal;
}

/// If the request has other credentials, its client certificate is ignored, because it may belong to a proxy.
void Access::add_connection_identities(Caller& caller, const http::Request& request) const {
    caller.address = request.remote_address;
    caller.identities.insert(caller.identities.begin(), {"ip", caller.address});
    if (!request.header("authorization").empty()) return;
    for (const auto& subject : request.certificate) {
        if (same_secret(super_certificate_, subject)) caller.identities.push_back({"super", subject});
        caller.identities.push_back({"x509", subject});
    }
}

/// nullopt: wrong credentials.
std::optional<Caller> Access::authenticated(std::string_view authorization) const {
    const auto blank = authorization.find(' ');
    const auto scheme = authorization.substr(0, blank);
    const auto given = blank == authorization.npos ? std::string_view{} : trimmed(authorization.substr(blank));
    std::optional<AccessRole> granted;
    if (equal_but_for_case("bearer", scheme)) {
        for (const auto& [role, credentials] : kGrantedRoles)
            for (const auto& token : (config_.*credentials).tokens)
                if (same_secret(token, given)) granted = role;
        return granted ? std::optional(token_holder(*granted)) : std::nullopt;
    }
    const bool plain = scheme == "digest";  // ZooKeeper's form: user:password, not encoded
    if (!plain && !equal_but_for_case("basic", scheme)) return std::nullopt;
    const auto digest = plain ? std::optional(std::string(given)) : from_base64(given);
    if (!digest || digest->find(':') == std::string::npos) return std::nullopt;
    const auto identity = znode::digest_identity(*digest);
    for (const auto& [role, credentials] : kGrantedRoles)
        if (among((config_.*credentials).users, identity)) granted = role;
    if (same_secret(super_digest_, znode::digest_identity(*digest, digest_algorithm_))) granted = AccessRole::kOperator;
    return granted ? std::optional(user_of(*digest, *granted)) : std::nullopt;
}

Caller Access::user_of(const std::string& digest, AccessRole role) const {
    const auto identity = znode::digest_identity(digest, digest_algorithm_);
    const auto name = digest.substr(0, digest.find(':'));
    auto caller = named(role, "digest:" + name);
    // If digest authentication is off for ZooKeeper clients, the name is only for the audit log: no ACL has this
    // scheme.
    if (!digest_identities_) {
        caller.identities.push_back({"user", name});
        return caller;
    }
    if (same_secret(super_digest_, identity)) caller.identities.push_back({"super", ""});
    caller.identities.push_back({"digest", identity});
    return caller;
}

std::chrono::milliseconds Access::delay_after_failure(const std::string& address, Instant now) {
    std::erase_if(failures_, [&](const auto& entry) { return now - entry.second.last > kForgetAfter; });
    if (!failures_.contains(address) && failures_.size() >= kAddressesMax) {
        failures_.erase(std::ranges::min_element(failures_, {}, [](const auto& entry) { return entry.second.last; }));
    }
    auto& failures = failures_[address];
    failures.last = now;
    const auto doublings = std::min(failures.count++, kDoublingsMax);
    return std::min(kFirstDelay * (1u << doublings), kDelayMax);
}

}  // namespace zabd::admin
