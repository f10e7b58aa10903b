#include "admin/auth/access.hpp"

#include "admin/auth/local_token.hpp"
#include "admin/reply.hpp"
#include "base/base64.hpp"
#include "base/host_port.hpp"
#include "base/text.hpp"
#include "config/key_values.hpp"
#include "wire/auth_refusals.hpp"
#include "znode/acl_rules.hpp"
#include "znode/super_password.hpp"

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

Refused unauthorized(std::string_view why, const std::string& hint = {}) {
    return {Ending{"Unauthorized", why}.reply(hint.empty() ? "" : ". " + hint)};
}

/// What an Authorization header has. Neither: it is malformed.
struct Offered {
    std::optional<std::string> token{};
    std::string login{};  // user:password

    [[nodiscard]] bool has_issued_token() const { return token && znode::looks_issued(*token); }
};

Offered offered_in(std::string_view authorization) {
    const auto blank = authorization.find(' ');
    const auto scheme = authorization.substr(0, blank);
    const auto text = blank == authorization.npos ? std::string_view{} : trimmed(authorization.substr(blank));
    if (equal_but_for_case("bearer", scheme)) return {std::string(text)};
    const bool plain = scheme == "digest";  // ZooKeeper's form: user:password, not encoded
    if (!plain && !equal_but_for_case("basic", scheme)) return {};
    auto login = plain ? std::string(text) : from_base64(text).value_or("");
    if (!login.contains(':')) return {};
    auto password = login.substr(login.find(':') + 1);
    return znode::looks_issued(password) ? Offered{std::move(password)} : Offered{.login = std::move(login)};
}

AccessRole access_role_of(znode::Role role) {
    return role == znode::Role::kOperator ? AccessRole::kOperator
           : role == znode::Role::kReader ? AccessRole::kReader
                                          : AccessRole::kApplication;
}

Caller named(AccessRole role, std::string user) {
    Caller caller;
    caller.role = role;
    caller.user = std::move(user);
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

std::optional<AccessRole> listed_role(const config::AdminConfig& config, const std::vector<std::string>& subjects) {
    std::optional<AccessRole> listed;
    for (const auto& [role, credentials] : kGrantedRoles)
        if (std::ranges::find_first_of(subjects, (config.*credentials).certificates) != subjects.end()) listed = role;
    return listed;
}

Refused lacks_role(const Caller& caller, RolesNeeded needs) {
    const bool is_unlisted = caller.certificate && caller.role == AccessRole::kMonitor;
    return refused(403, "Forbidden",
                   fmt::format("this needs the role {}{}; the caller has the role {}{}",
                               name_of(std::max(needs.least, AccessRole::kReader)),
                               needs.or_application ? " or application" : "", name_of(caller.role),
                               is_unlisted ? ". Send a token, or name the certificate's subject in a key such as "
                                             "zabd.admin.readerCertificate.1"
                                           : ""));
}

Refused not_current() {
    return refused(503, "NotServing",
                   "this server has not had a quorum since its start, so it cannot know what has been revoked: try "
                   "another member, or a token of this member's configuration");
}

Refused not_for_teams() {
    return refused(403, "Forbidden", "this port takes only client certificates, and tokens issued to applications");
}

/// A server has no credentials at all only if it could not write its token.
Refused without_credentials() {
    return refused(403, "Forbidden",
                   "this needs credentials, but none are configured, and the server could not write a token of its "
                   "own: see its log, or set zabd.admin.operatorToken, and restart it");
}

}  // namespace

http::Response Ending::reply(std::string_view more) const {
    auto response = error_reply(401, code, std::string(why).append(more));
    response.headers.emplace_back("WWW-Authenticate", "Bearer realm=\"zabd\"");
    return response;
}

const Ending* ending_of(znode::TokenCheck::Verdict verdict) {
    using enum znode::TokenCheck::Verdict;
    static const Ending kEndings[] = {{"Unauthorized", znode::text_of(kUnknown)},
                                      {"TokenExpired", znode::text_of(kExpired)},
                                      {"TokenRevoked", znode::text_of(kRevoked)}};
    return verdict == kValid ? nullptr : &kEndings[verdict == kUnknown ? 0 : verdict == kExpired ? 1 : 2];
}

const Ending* KnownCredentials::ending_of(const znode::PresentedCertificate& certificate) const {
    static constexpr Ending kRevoked{"CertificateRevoked", wire::kCertificateRevoked};
    static constexpr Ending kExpired{"CertificateExpired", "the certificate has expired"};
    return table.is_revoked(certificate) ? &kRevoked : now >= certificate.expires ? &kExpired : nullptr;
}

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
      // Once clients use TLS, a trusted certificate may be any application's.
      any_certificate_reads_(config.client_tls.key_store.location.empty() && config.admin.readers.certificates.empty()),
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
    return !listed_role(config_, request.certificate);
}

/// A browser answers the challenge Basic with its own prompt, which a page that has a form does not want.
std::variant<Caller, Refused> Access::caller_of(const http::Request& request, RolesNeeded needs,
                                                const Circumstances& given) {
    auto outcome = authorize(request, needs, given);
    if (auto* refusal = std::get_if<Refused>(&outcome); refusal && request.header("x-requested-with").empty())
        for (auto& [name, value] : refusal->response.headers)
            if (name == "WWW-Authenticate") value = R"(Basic realm="zabd", charset="UTF-8")";
    return outcome;
}

std::variant<Caller, Refused> Access::authorize(const http::Request& request, RolesNeeded needs,
                                                const Circumstances& given) {
    if (const auto* ending = given.certificate ? given.known.ending_of(*given.certificate) : nullptr)
        return Refused{ending->reply()};
    if (needs.least == AccessRole::kNobody) return named(AccessRole::kNobody, "anonymous");
    auto outcome = identify(request, given);
    auto* caller = std::get_if<Caller>(&outcome);
    if (!caller) return outcome;
    if (port_ == Port::kTeams && caller->role != AccessRole::kApplication) return not_for_teams();
    if (!needs.admits(caller->role)) {
        if (caller->user != "anonymous") return lacks_role(*caller, needs);
        return config_.has_credentials() ? unauthorized("this needs credentials", token_hint_) : without_credentials();
    }
    if (!is_read(request)) {
        if (auto refusal = check_write(request, given.accepts_file)) return std::move(*refusal);
    }
    caller->address = request.remote_address;
    caller->identities.insert(caller->identities.begin(), {"ip", caller->address});
    return outcome;
}

/// If the request has other credentials, its client certificate gives it nothing, because it may belong to a proxy.
std::variant<Caller, Refused> Access::identify(const http::Request& request, const Circumstances& given) {
    if (const auto authorization = request.header("authorization"); !authorization.empty()) {
        const auto offered = offered_in(authorization);
        if (!offered.has_issued_token() && port_ == Port::kTeams) return not_for_teams();
        if (offered.has_issued_token() || config_.has_credentials())
            return offered.token ? token_holder(request, *offered.token, given)
                                 : password_holder(request, offered.login, given);
    } else if (given.certificate) {
        if (!given.known.are_current) return not_current();
        auto caller = certificate_holder(request, given.of_team);
        caller.certificate = given.certificate;
        return caller;
    }
    return named(anonymous_role(request.remote_address), "anonymous");
}

/// Loopback alone proves nothing: a proxy or a tunnel connects from there too.
AccessRole Access::anonymous_role(const std::string& address) const {
    if (anonymous_readers_.contains(address))
        return clients_must_authenticate_ ? AccessRole::kMonitor : AccessRole::kReader;
    return metrics_are_open_ || monitors_.contains(address) ? AccessRole::kMonitor : AccessRole::kNobody;
}

Caller Access::certificate_holder(const http::Request& request, bool of_team) const {
    const auto unlisted = of_team ? AccessRole::kApplication
                          : any_certificate_reads_
                              ? AccessRole::kReader
                              : std::max(AccessRole::kMonitor, anonymous_role(request.remote_address));
    const auto& subjects = request.certificate;
    auto caller =
        named(port_ == Port::kTeams ? AccessRole::kApplication : listed_role(config_, subjects).value_or(unlisted),
              "x509:" + subjects.front());
    for (const auto& subject : subjects) {
        if (same_secret(super_certificate_, subject)) caller.identities.push_back({"super", subject});
        caller.identities.push_back({"x509", subject});
    }
    return caller;
}

/// Tokens are too long to guess, so they do not count for the limit of logins.
std::variant<Caller, Refused> Access::token_holder(const http::Request& request, std::string_view token,
                                                   const Circumstances& given) {
    auto fingerprint = znode::fingerprint_of(token);
    auto check = given.known.check_token(fingerprint);
    const bool is_unknown = check.verdict == znode::TokenCheck::Verdict::kUnknown;
    if (is_unknown && !znode::looks_issued(token)) return wrong_credentials(request, given.now);
    if ((is_unknown || check.is_issued) && !given.known.are_current) return not_current();
    if (is_unknown && !given.is_synced) return Refused{.response = {}, .needs_sync = true};
    if (const auto* ending = ending_of(check.verdict))
        return Refused{ending->reply(),
                       is_unknown ? delay_after_failure(request.remote_address, given.now) : Millis(0)};
    failures_.erase(request.remote_address);
    auto caller = named(access_role_of(check.role), "token:" + check.identities.front().id);
    caller.identities = std::move(check.identities);
    caller.token = std::move(fingerprint);
    caller.token_expires = check.expires;
    return caller;
}

/// An empty `login` is wrong like any other.
std::variant<Caller, Refused> Access::password_holder(const http::Request& request, const std::string& login,
                                                      const Circumstances& given) {
    const auto now = given.now;
    if (login_limit_.reached(request.remote_address, now))
        return unauthorized("too many wrong passwords from this address: try again in a minute");
    std::optional<AccessRole> granted;
    const auto identity = znode::digest_identity(login);
    for (const auto& [role, credentials] : kGrantedRoles)
        if (among((config_.*credentials).users, identity)) granted = role;
    std::string super_password;  // its fingerprint
    if (super_digest_.starts_with(login.substr(0, login.find(':')) + ':')) {
        const auto fingerprint = znode::fingerprint_of_login(login);
        const auto check = given.known.check_token(fingerprint);
        if (check.verdict > znode::TokenCheck::Verdict::kUnknown) return Refused{ending_of(check.verdict)->reply()};
        const bool is_configured = same_secret(super_digest_, znode::digest_identity(login, digest_algorithm_));
        if (znode::is_super_password(check, is_configured)) {
            if (!is_configured && !given.known.are_current) return not_current();
            granted = AccessRole::kOperator;
            super_password = fingerprint;
        }
    }
    if (granted && !login.empty()) {
        failures_.erase(request.remote_address);
        auto caller = user_of(login, *granted);
        if (!super_password.empty() && digest_identities_) {
            caller.identities.insert(caller.identities.begin(), {"super", ""});
            caller.token = std::move(super_password);
        }
        return caller;
    }
    login_limit_.failed(request.remote_address, now);
    return wrong_credentials(request, now);
}

Refused Access::wrong_credentials(const http::Request& request, Instant now) {
    auto refusal = unauthorized("wrong credentials", token_hint_);
    refusal.delay = delay_after_failure(request.remote_address, now);
    return refusal;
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
